// SPDX-License-Identifier: Apache-2.0
/** Lists the collections that use the most disk space on this server, with their memory usage. */
import { useEffect, useMemo, useState } from 'react';
import { send } from '../api/client';
import { path } from '../api/request';
import { link } from '../app/route';
import { Bytes, Count } from '../ui/Quantity';
import { Loading } from '../ui/State';
import { useCollectionSizes, type CollectionSize } from './metrics';

interface MemoryResponse { total: { ram_bytes: number; cached_bytes: number } }

const maxRows = 8;

export function StorageUsage() {
  const data = useCollectionSizes();
  const largest = useMemo(() => data?.slice(0, maxRows) ?? [], [data]);
  const memory = useMemory(largest);
  if (!data) return <Loading />;
  const totalDisk = data.reduce((sum, { disk }) => sum + disk, 0);
  const maxDisk = largest[0]?.disk ?? 1;
  return (
    <section aria-label="Storage by collection">
      <div className="row apart">
        <h2>Storage</h2>
        <span className="soft small"><Bytes value={totalDisk} /> on this server's disk</span>
      </div>
      <table className="plain-table">
        <thead><tr><th>Collection</th><th className="right">Points</th><th className="right">Memory</th><th className="right">Disk</th><th className="bar-column" /></tr></thead>
        <tbody>
          {largest.map(({ name, points, disk }) => (
            <tr key={name}>
              <td className="name"><a href={link(['collections', name])}>{name}</a></td>
              <td className="right"><Count value={points} /></td>
              <td className="right"><Bytes value={memory.get(name)} /></td>
              <td className="right"><Bytes value={disk} /></td>
              <td className="bar-column" aria-hidden><i style={{ width: `${Math.max(1, (100 * disk) / Math.max(1, maxDisk))}%` }} /></td>
            </tr>
          ))}
        </tbody>
      </table>
      {data.length > maxRows && <p className="small"><a href={link(['collections'], { sort: '-size' })}>Show all {data.length} collections</a></p>}
    </section>
  );
}

/** Fetches memory usage for the listed collections only, because it takes one request per collection. */
function useMemory(largest: readonly CollectionSize[]): ReadonlyMap<string, number> {
  const [memory, setMemory] = useState<ReadonlyMap<string, number>>(new Map());
  const names = JSON.stringify(largest.map(({ name }) => name));
  useEffect(() => {
    const controller = new AbortController();
    for (const name of JSON.parse(names) as string[]) {
      send<MemoryResponse>({ method: 'GET', path: `${path('collections', name)}/memory` }, { signal: controller.signal, background: true }).then(
        ({ total }) => setMemory((old) => new Map(old).set(name, total.ram_bytes)),
        () => {}, // On failure the cell shows a dash.
      );
    }
    return () => controller.abort();
  }, [names]);
  return memory;
}
