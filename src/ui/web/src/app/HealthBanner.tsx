// SPDX-License-Identifier: Apache-2.0
/** The banner at the top of every page. It shows the cluster's health, the cause of any problem, and the recommended action. */
import { useHealth, verdictLevels, verdictLabels } from '../api/health';
import { messageOf } from '../api/client';
import { pluralize } from '../ui/format';
import { StatusIcon } from '../ui/StatusIcon';
import { ServerMessage } from '../ui/ServerMessage';
import { link } from './route';

/** `isCompact` omits the details, for pages that list the findings themselves. */
export function HealthBanner({ isCompact }: { isCompact: boolean }) {
  const { data: health, error } = useHealth();
  if (error?.status === 401) return <p className="verdict">The server requires an API key.</p>;
  if (error?.status === 403) return <p className="verdict">This API key is scoped to collections and cannot read the cluster health.</p>;
  if (error) {
    return (
      <p className="verdict unavailable" role="alert">
        <StatusIcon level="bad" />
        <span><strong>Health check failed</strong> {messageOf(error)} The UI retries every few seconds.</span>
      </p>
    );
  }
  if (!health) return <p className="verdict">Checking cluster health …</p>;
  const worst = health.findings[0];
  const showsNextSteps = health.verdict !== 'ok' && !isCompact;
  return (
    <div className={`verdict ${health.verdict}`} role="status">
      <StatusIcon level={verdictLevels[health.verdict]} />
      <span>
        <strong>{verdictLabels[health.verdict]}</strong> <ServerMessage text={health.summary} />
        {showsNextSteps && worst?.next && <span className="step"> <b>Next:</b> <ServerMessage text={worst.next} /></span>}
        {showsNextSteps && worst?.action && <span className="step"> <b>Recommended action:</b> <ServerMessage text={withoutParameters(worst.action)} /></span>}
      </span>
      {!isCompact && health.number_of_findings > 0 && <a href={link(['cluster'])}>Show {pluralize(health.number_of_findings, 'finding')}</a>}
    </div>
  );
}

/** Strips the API call from a recommended action, because the Cluster page offers that call as a button. */
function withoutParameters(action: string): string {
  return action.replace(/ with `\w+`: shard_id .*$/, '.');
}
