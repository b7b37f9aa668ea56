// SPDX-License-Identifier: Apache-2.0
import type { ApiResponse } from '../api/client';
import type { ApiRequest } from '../api/request';
import { CopyButton } from '../ui/CopyButton';
import { bytes, duration } from '../ui/format';
import { JsonView } from '../ui/JsonView';
import { StatusIcon } from '../ui/StatusIcon';

const maxTextLength = 200_000;

export function ResponseView({ request, response }: { request: ApiRequest; response: ApiResponse }) {
  const isFailure = response.status >= 400;
  return (
    <section aria-label="Response" className="response">
      <header className="row apart">
        <span className="row">
          <StatusIcon level={isFailure ? 'bad' : 'ok'} />
          <strong className="number">{response.status}</strong>
          <span className="soft number">{duration(response.milliseconds / 1000)}</span>
          <span className="soft number">{bytes(new Blob([response.text]).size)}</span>
          <code className="soft request-line">{request.method} {request.path}</code>
        </span>
        <CopyButton text={response.text} />
      </header>
      {response.json !== undefined ? <JsonView value={response.json} open={4} /> : <pre className="plain-response" tabIndex={0}>{response.text.slice(0, maxTextLength) || 'The response body is empty.'}</pre>}
      {response.json === undefined && response.text.length > maxTextLength && <p className="soft">The response is truncated here. “Copy” copies the full body.</p>}
    </section>
  );
}
