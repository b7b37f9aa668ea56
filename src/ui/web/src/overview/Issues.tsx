// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { useAccess } from '../api/access';
import type { ApiRequest, Method } from '../api/request';
import { useRequest } from '../api/useRequest';
import { Confirm } from '../ui/Confirm';
import { Time } from '../ui/Quantity';
import { ServerMessage } from '../ui/ServerMessage';
import './issues.css';

interface Action { method: Method; uri: string; body?: unknown }
interface Solution { message: string; action: Action }
interface Issue {
  id: string;
  description: string;
  timestamp: string;
  related_collection?: string;
  solution: { immediate?: Solution; immediate_choice?: Solution[]; refactor?: string };
}

interface Props {
  title: string;
  /** If set, only the issues of this collection are listed. */
  collection?: string;
  /** Called after a fix has been applied. */
  onDone?: () => void;
}

/** Lists the performance issues from `GET /issues`, with a button for each suggested fix. */
export function Issues({ title, collection, onDone }: Props) {
  const { data, reload } = useRequest<{ issues: Issue[] }>({ method: 'GET', path: '/issues' }, { refreshMs: 20_000 });
  const access = useAccess();
  const [pendingFix, setPendingFix] = useState<Solution>();
  const canFix = access === 'manage' || (access === 'collections' && collection !== undefined);
  const issues = (data?.issues ?? []).filter(({ id, related_collection: related }) => collection === undefined || related === collection || id.startsWith(`UNINDEXED_FIELD/${collection}/`));
  if (issues.length === 0) return null;
  return (
    <section aria-label="Issues">
      <h2>{title}</h2>
      <ul className="issues">
        {issues.map((issue) => (
          <li key={issue.id}>
            <p><ServerMessage text={issue.description} /> <span className="soft small"><Time value={issue.timestamp} /></span></p>
            {issue.solution.refactor && <p className="soft">{issue.solution.refactor}</p>}
            <div className="row">
              {solutionsOf(issue).map((solution) => (
                <button key={solution.message} type="button" className="button small" disabled={!canFix} onClick={() => setPendingFix(solution)}><ServerMessage text={solution.message} /></button>
              ))}
            </div>
          </li>
        ))}
      </ul>
      {pendingFix && (
        <Confirm title="Apply the suggested fix" confirmLabel="Apply" request={requestOf(pendingFix.action)} successMessage="Fix applied." onDone={() => { reload(); onDone?.(); }} onClose={() => setPendingFix(undefined)}>
          <ServerMessage text={pendingFix.message} />.
        </Confirm>
      )}
    </section>
  );
}

const solutionsOf = ({ solution }: Issue): Solution[] => [...(solution.immediate ? [solution.immediate] : []), ...(solution.immediate_choice ?? [])];

function requestOf({ method, uri, body }: Action): ApiRequest {
  return { method, path: uri, body: body ?? undefined };
}
