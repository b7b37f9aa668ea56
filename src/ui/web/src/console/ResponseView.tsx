// SPDX-License-Identifier: Apache-2.0
import type { Answer } from '../api/client';
import type { ApiRequest } from '../api/request';
import { CopyButton } from '../ui/CopyButton';
import { bytes, duration } from '../ui/format';
import { JsonView } from '../ui/JsonView';
import { Shape } from '../ui/StatusIcon';

const longText = 200_000;

export function AnswerView({ request, answer }: { request: ApiRequest; answer: Answer }) {
  const isFailure = answer.status >= 400;
  return (
    <section aria-label="Response" className="answer">
      <header className="row apart">
        <span className="row">
          <Shape level={isFailure ? 'bad' : 'ok'} />
          <strong className="number">{answer.status}</strong>
          <span className="soft number">{duration(answer.milliseconds / 1000)}</span>
          <span className="soft number">{bytes(new Blob([answer.text]).size)}</span>
          <code className="soft asked">{request.method} {request.path}</code>
        </span>
        <CopyButton text={answer.text} />
      </header>
      {answer.json !== undefined ? <JsonView value={answer.json} open={4} /> : <pre className="plain-answer" tabIndex={0}>{answer.text.slice(0, longText) || 'The response body is empty.'}</pre>}
      {answer.json === undefined && answer.text.length > longText && <p className="soft">The response is truncated here. “Copy” copies the full body.</p>}
    </section>
  );
}
