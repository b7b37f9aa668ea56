// SPDX-License-Identifier: Apache-2.0
/** Detects the access level of the API key with read-only requests, so that the UI offers only permitted actions. */
import { useEffect, useState } from 'react';
import { apiKey } from './apiKey';
import { sendRaw } from './client';

/** `manage` is full access, `read` is global read-only access, and `collections` is access to specific collections. */
export type Access = 'manage' | 'read' | 'collections';

let cached: { key: string; access: Promise<Access> } | undefined;

async function probeAccess(): Promise<Access> {
  const isAllowed = async (path: string) => (await sendRaw({ method: 'GET', path }, { background: true })).status < 400;
  if (await isAllowed('/profiler/slow_requests?limit=1')) return 'manage';
  return (await isAllowed('/quotas')) ? 'read' : 'collections';
}

/** Returns `undefined` until the access level is known. */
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
        // The probe got no response. Drop it from the cache, so that the next caller retries.
        if (cached === probe) cached = undefined;
      },
    );
    return () => {
      isMounted = false;
    };
  }, [key]);
  return access;
}
