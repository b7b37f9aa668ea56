// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { useAccess } from '../api/access';
import { Sentence } from '../ui/ServerMessage';
import { isCostly, missingIndexes, type Explanation } from './explain';
import type { PayloadField } from './fields';
import { IndexDialog } from './IndexDialog';

interface Props { collection: string; explain: Explanation | undefined; fields: readonly PayloadField[]; onDone: () => void }

/** What would make a request quicker, with the button that does it. */
export function Advice({ collection, explain, fields, onDone }: Props) {
  const [asked, setAsked] = useState<string>();
  const access = useAccess();
  if (!explain || explain.advice.length === 0) return null;
  return (
    <div className={`advice ${isCostly(explain) ? '' : 'calm'}`} role="note">
      {explain.advice.map((sentence) => <p key={sentence}><Sentence text={`${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.`} /></p>)}
      {access !== 'read' && missingIndexes(explain).map((name) => (
        <button key={name} type="button" className="button small" onClick={() => setAsked(name)}>Create index on {name}</button>
      ))}
      {asked !== undefined && <IndexDialog collection={collection} fields={fields} name={asked} onDone={onDone} onClose={() => setAsked(undefined)} />}
    </div>
  );
}
