// SPDX-License-Identifier: Apache-2.0
import { useState, useSyncExternalStore } from 'react';
import { requestLog, type LoggedRequest } from '../api/client';
import { prettyJson } from '../api/pretty';
import type { ApiRequest } from '../api/request';
import { Dialog } from '../ui/Dialog';
import { Checkbox } from '../ui/Field';
import { duration } from '../ui/format';
import { RequestView } from '../ui/RequestView';
import { Empty } from '../ui/State';
import { link } from './route';

/** Lists the UI's recent requests. Each can be copied as a curl command or opened in the console. */
export function RequestLogDialog({ onClose }: { onClose: () => void }) {
  const entries = useSyncExternalStore(requestLog.subscribe, requestLog.get);
  const [includePolling, setIncludePolling] = useState(false);
  const [expandedId, setExpandedId] = useState<number>();
  const visible = entries.filter((entry) => includePolling || !entry.background).slice(0, 100);
  return (
    <Dialog title="Request log" onClose={onClose} wide>
      <div className="row apart">
        <span className="soft small">These are the requests that the UI sent, newest first. Expand one to copy it as a curl command.</span>
        <Checkbox checked={includePolling} onChange={setIncludePolling}>Include background polling</Checkbox>
      </div>
      {visible.length === 0 && <Empty title="No requests yet" />}
      <ol className="requests">
        {visible.map((entry) => (
          <li key={entry.id}>
            <button type="button" aria-expanded={expandedId === entry.id} onClick={() => setExpandedId(expandedId === entry.id ? undefined : entry.id)}>
              <span className="method">{entry.request.method}</span>
              <span className="path">{entry.request.path}</span>
              <span className={`number ${isFailure(entry) ? 'bad' : 'soft'}`}>{entry.error ?? entry.status ?? '…'}</span>
              <span className="number soft time">{entry.milliseconds === undefined ? '' : duration(entry.milliseconds / 1000)}</span>
            </button>
            {expandedId === entry.id && (
              <>
                <RequestView request={entry.request} />
                <p className="small"><a href={link(['console'], { request: consoleText(entry.request) })} onClick={onClose}>Open in the console</a></p>
              </>
            )}
          </li>
        ))}
      </ol>
    </Dialog>
  );
}

/** Formats a request in the console's syntax. */
function consoleText({ method, path, body }: ApiRequest): string {
  return `${method} ${path}${body === undefined ? '' : `\n${prettyJson(body)}`}`;
}

function isFailure(entry: LoggedRequest): boolean {
  return entry.error === 'no response' || (entry.status ?? 0) >= 400;
}
