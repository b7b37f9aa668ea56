// SPDX-License-Identifier: Apache-2.0
import { useState, useSyncExternalStore } from 'react';
import { requestLog, type Sent } from '../api/client';
import { prettyJson } from '../api/pretty';
import type { ApiRequest } from '../api/request';
import { Dialog } from '../ui/Dialog';
import { Check } from '../ui/Field';
import { duration } from '../ui/format';
import { RequestView } from '../ui/RequestView';
import { Empty } from '../ui/State';
import { link } from './route';

/** The last requests of the page, each to be copied as a command. */
export function RequestsDialog({ onClose }: { onClose: () => void }) {
  const all = useSyncExternalStore(requestLog.watch, requestLog.get);
  const [withPolls, setWithPolls] = useState(false);
  const [opened, setOpened] = useState<number>();
  const shown = all.filter((sent) => withPolls || !sent.background).slice(0, 100);
  return (
    <Dialog title="Request log" onClose={onClose} wide>
      <div className="row apart">
        <span className="soft small">These are the requests that the UI sent, newest first. Expand one to copy it as a curl command.</span>
        <Check checked={withPolls} onChange={setWithPolls}>Include background polling</Check>
      </div>
      {shown.length === 0 && <Empty title="No requests yet" />}
      <ol className="requests">
        {shown.map((sent) => (
          <li key={sent.number}>
            <button type="button" aria-expanded={opened === sent.number} onClick={() => setOpened(opened === sent.number ? undefined : sent.number)}>
              <span className="method">{sent.request.method}</span>
              <span className="path">{sent.request.path}</span>
              <span className={`number ${isFailure(sent) ? 'bad' : 'soft'}`}>{sent.error ?? sent.status ?? '…'}</span>
              <span className="number soft time">{sent.milliseconds === undefined ? '' : duration(sent.milliseconds / 1000)}</span>
            </button>
            {opened === sent.number && (
              <>
                <RequestView request={sent.request} />
                <p className="small"><a href={link(['console'], { request: requestText(sent.request) })} onClick={onClose}>Open in the console</a></p>
              </>
            )}
          </li>
        ))}
      </ol>
    </Dialog>
  );
}

/** As the console writes it. */
function requestText({ method, path, body }: ApiRequest): string {
  return `${method} ${path}${body === undefined ? '' : `\n${prettyJson(body)}`}`;
}

function isFailure(sent: Sent): boolean {
  return sent.error === 'no response' || (sent.status ?? 0) >= 400;
}
