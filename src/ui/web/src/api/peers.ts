// SPDX-License-Identifier: Apache-2.0
/** Derives display names for peers from their URIs, because 16-digit peer IDs are hard to read. */
import { useMemo } from 'react';
import { useRequest } from './useRequest';

interface ClusterResponse { status: string; peers?: Record<string, { uri: string }> }

export type PeerNameLookup = (id: number | string) => string;

/** Returns the shortest form that keeps all names unique: the first DNS label (`qdrant-0`), the host, or the host and port. */
export function shortNames(addresses: readonly string[]): string[] {
  const hostsWithPort = addresses.map((address) => address.replace(/^\w+:\/\//, '').replace(/\/.*$/, ''));
  const hosts = hostsWithPort.map((name) => name.replace(/:\d+$/, ''));
  const firstLabels = hosts.map((host) => (/^[\d.]+$|[[\]]/.test(host) ? host : (host.split('.')[0] as string)));
  return [firstLabels, hosts].find((names) => new Set(names).size === names.length) ?? hostsWithPort;
}

/** Returns a lookup from peer ID to display name. A peer with an unknown URI is shown by the last digits of its ID. */
export function usePeerNames(): PeerNameLookup {
  const { data } = useRequest<ClusterResponse>({ method: 'GET', path: '/cluster' }, { refreshMs: 60_000 });
  return useMemo(() => {
    const peers = Object.entries(data?.peers ?? {});
    const short = shortNames(peers.map(([, { uri }]) => uri));
    const names = new Map(peers.map(([id], index) => [id, short[index]]));
    return (id) => names.get(String(id)) ?? `…${String(id).slice(-4)}`;
  }, [data]);
}
