// SPDX-License-Identifier: Apache-2.0
/** The first line of every page: how the cluster is, why, and what to do. */
import { useHealth, verdictLevels, verdictWords } from '../api/health';
import { wordsOf } from '../api/client';
import { many } from '../ui/format';
import { Shape } from '../ui/StatusIcon';
import { Sentence } from '../ui/ServerMessage';
import { link } from './route';

/** Short where the page itself lists the findings. */
export function VerdictLine({ isShort }: { isShort: boolean }) {
  const { data: health, error } = useHealth();
  if (error?.status === 401) return <p className="verdict">The server requires an API key.</p>;
  if (error?.status === 403) return <p className="verdict">This API key is scoped to collections and cannot read the cluster health.</p>;
  if (error) {
    return (
      <p className="verdict unavailable" role="alert">
        <Shape level="bad" />
        <span><strong>Health check failed</strong> {wordsOf(error)} The UI retries every few seconds.</span>
      </p>
    );
  }
  if (!health) return <p className="verdict">Checking cluster health …</p>;
  const worst = health.findings[0];
  const hasSteps = health.verdict !== 'ok' && !isShort;
  return (
    <div className={`verdict ${health.verdict}`} role="status">
      <Shape level={verdictLevels[health.verdict]} />
      <span>
        <strong>{verdictWords[health.verdict]}</strong> <Sentence text={health.summary} />
        {hasSteps && worst?.next && <span className="step"> <b>Next:</b> <Sentence text={worst.next} /></span>}
        {hasSteps && worst?.action && <span className="step"> <b>Recommended action:</b> <Sentence text={shortAction(worst.action)} /></span>}
      </span>
      {!isShort && health.number_of_findings > 0 && <a href={link(['cluster'])}>Show {many(health.number_of_findings, 'finding')}</a>}
    </div>
  );
}

/** Parameters of a call are for the page that makes it. */
function shortAction(action: string): string {
  return action.replace(/ with `\w+`: shard_id .*$/, '.');
}
