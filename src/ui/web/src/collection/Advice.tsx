// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { useAccess } from '../api/access';
import { ServerMessage } from '../ui/ServerMessage';
import { isCostly, missingIndexes, type Explanation } from './explain';
import type { PayloadField } from './fields';
import { IndexDialog } from './IndexDialog';

interface Props { collection: string; explain: Explanation | undefined; fields: readonly PayloadField[]; onDone: () => void }

/** Shows the advice from an explain report, with a button to create each missing payload index. */
export function Advice({ collection, explain, fields, onDone }: Props) {
  const [fieldToIndex, setFieldToIndex] = useState<string>();
  const access = useAccess();
  if (!explain || explain.advice.length === 0) return null;
  return (
    <div className={`advice ${isCostly(explain) ? '' : 'minor'}`} role="note">
      {explain.advice.map((message) => <p key={message}><ServerMessage text={`${message.charAt(0).toUpperCase()}${message.slice(1)}.`} /></p>)}
      {access !== 'read' && missingIndexes(explain).map((name) => (
        <button key={name} type="button" className="button small" onClick={() => setFieldToIndex(name)}>Create index on {name}</button>
      ))}
      {fieldToIndex !== undefined && <IndexDialog collection={collection} fields={fields} name={fieldToIndex} onDone={onDone} onClose={() => setFieldToIndex(undefined)} />}
    </div>
  );
}
