// SPDX-License-Identifier: Apache-2.0
import { curlCommand } from '../api/client';
import type { ApiRequest } from '../api/request';
import { CopyButton } from './CopyButton';

/** Shows the request behind an action as a curl command, so that users can learn the API and script the action. */
export function RequestView({ request }: { request: ApiRequest }) {
  const command = curlCommand(request);
  return (
    <div className="request">
      <pre tabIndex={0} aria-label="Request as a curl command">{command}</pre>
      <CopyButton text={command} />
    </div>
  );
}
