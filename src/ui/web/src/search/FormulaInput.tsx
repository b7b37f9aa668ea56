// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { jsonText, parseJson } from '../api/json';
import { prettyJson } from '../api/pretty';
import type { PayloadField } from '../collection/fields';

interface Props { formula: unknown; fields: readonly PayloadField[]; onChange: (formula: unknown) => void }

export function FormulaInput({ formula, fields, onChange }: Props) {
  const [typed, setTyped] = useState(() => prettyJson(formula));
  const tryParse = (text: string): unknown => {
    try {
      return parseJson(text);
    } catch {
      return undefined;
    }
  };
  const showsTypedText = tryParse(typed) === undefined || jsonText(tryParse(typed)) === jsonText(formula);
  const numericFields = fields.filter(({ type }) => type === 'integer' || type === 'float').map(({ name }) => name);
  return (
    <div className="field grow">
      <textarea
        className="input" aria-label="Formula" rows={3} spellCheck={false} value={showsTypedText ? typed : prettyJson(formula)} aria-invalid={tryParse(typed) === undefined}
        onChange={(event) => {
          setTyped(event.target.value);
          const next = tryParse(event.target.value);
          if (next !== undefined) onChange(next);
        }}
      />
      <span className="hint"><code>"$score"</code> is the score from the prefetch{numericFields.length > 0 && <>. Numeric payload fields: {numericFields.slice(0, 4).map((name) => <code key={name}>"{name}" </code>)}</>}</span>
    </div>
  );
}
