// SPDX-License-Identifier: Apache-2.0
/** Peers by what tells their addresses apart: ids have sixteen digits, which nobody remembers. */
import { useMemo } from 'react';
import { useRequest } from './useRequest';

interface ClusterResponse { status: string; peers?: Record<string, { uri: string }> }

export type PeerNameLookup = (id: number | string) => string;

/** `http://qdrant-0.qdrant.svc:6335/` is `qdrant-0` beside `qdrant-1`, and `10.0.0.7:6335` is whole beside `10.0.0.7:6345`. */
export function shortNames(addresses: readonly string[]): string[] {
  const hostsWithPort = addresses.map((address) => address.replace(/^\w+:\/\//, '').replace(/\/.*$/, ''));
  const hosts = hostsWithPort.map((name) => name.replace(/:\d+$/, ''));
  const firstLabels = hosts.map((host) => (/^[\d.]+$|[[\]]/.test(host) ? host : (host.split('.')[0] as string)));
  return [firstLabels, hosts].find((names) => new Set(names).size === names.length) ?? hostsWithPort;
}

/** Where an address is not known, the last digits of the id. */
export function usePeerNames(): PeerNameLookup {
  const { data } = useRequest<ClusterResponse>({ method: 'GET', path: '/cluster' }, { refreshMs: 60_000 });
  return useMemo(() => {
    const peers = Object.entries(data?.peers ?? {});
    const short = shortNames(peers.map(([, { uri }]) => uri));
    const names = new Map(peers.map(([id], index) => [id, short[index]]));
    return (id) => names.get(String(id)) ?? `…${String(id).slice(-4)}`;
  }, [data]);
}
