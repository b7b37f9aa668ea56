// SPDX-License-Identifier: Apache-2.0
/** What the key may do, found by reading alone, so that the page offers only what will work. */
import { useEffect, useState } from 'react';
import { apiKey } from './apiKey';
import { sendRaw } from './client';

/** `manage`: everything; `read`: look at everything; `collections`: only what belongs to some collections. */
export type Access = 'manage' | 'read' | 'collections';

let cached: { key: string; access: Promise<Access> } | undefined;

async function probeAccess(): Promise<Access> {
  const isAllowed = async (path: string) => (await sendRaw({ method: 'GET', path }, { background: true })).status < 400;
  if (await isAllowed('/profiler/slow_requests?limit=1')) return 'manage';
  return (await isAllowed('/quotas')) ? 'read' : 'collections';
}

/** `undefined` until it is known. */
export function useAccess(): Access | undefined {
  const [access, setAccess] = useState<Access>();
  const key = apiKey();
  useEffect(() => {
    let isMounted = true;
    if (cached?.key !== key) cached = { key, access: probeAccess() };
    const probe = cached;
    probe.access.then(
      (level) => isMounted && setAccess(level),
      () => {
        // No answer: asked again by whatever needs it next.
        if (cached === probe) cached = undefined;
      },
    );
    return () => {
      isMounted = false;
    };
  }, [key]);
  return access;
}
