// SPDX-License-Identifier: Apache-2.0
import { useState, type ReactNode } from 'react';
import type { VectorKind } from '../collection/info';
import { bm25, exampleText, describeExample, parseExample } from './query';

interface Props {
  label: string;
  value: unknown;
  onChange: (value: unknown) => void;
  /** The vector that the query uses. */
  vector: VectorKind | undefined;
  isMain?: boolean;
}

/** One input that accepts a point ID, a vector or text. A caption below it shows how the input was interpreted. */
export function ExampleInput({ label, value, onChange, vector, isMain }: Props) {
  const model = typeof value === 'object' && value !== null && 'model' in value ? String(value.model) : vector?.isBm25 ? bm25 : '';
  const [typed, setTyped] = useState(() => exampleText(value));
  // Show `value` instead of the typed text if it was changed elsewhere, such as in the JSON editor.
  const text = exampleText(parseExample(typed, model)) === exampleText(value) ? typed : exampleText(value);
  const isText = typeof value === 'object' && value !== null && 'text' in value;
  const canEmbed = vector?.isBm25 ?? false;
  return (
    <div className="example">
      <input
        type={isMain ? 'search' : 'text'} className="input" aria-label={label} value={text} autoComplete="off" spellCheck={false}
        placeholder={canEmbed ? 'Text or point ID' : 'Point ID or vector [0.1, …]'}
        onChange={(event) => {
          setTyped(event.target.value);
          onChange(parseExample(event.target.value, canEmbed ? bm25 : model));
        }}
      />
      {isText && !canEmbed && (
        <input
          className="input model" aria-label="Model" placeholder="Embedding model" value={model} autoComplete="off" spellCheck={false}
          title="The server embeds the text with this model through its inference service." onChange={(event) => onChange({ ...value, model: event.target.value })}
        />
      )}
      {!isText && <span className="soft small">{describeExample(value, vector)}</span>}
    </div>
  );
}

/** A list of example inputs that always ends with an empty one. */
export function ExampleList({ label, values, onChange, vector }: { label: string; values: readonly unknown[]; onChange: (values: unknown[]) => void; vector: VectorKind | undefined }) {
  return (
    <div className="field">
      <span className="label">{label}</span>
      {[...values, ''].map((value, index) => (
        <ExampleInput
          key={index} label={`${label} ${index + 1}`} value={value} vector={vector}
          onChange={(next) => onChange([...values, ''].map((old, position) => (position === index ? next : old)).filter((item) => item !== ''))}
        />
      ))}
    </div>
  );
}

interface Pair { positive: unknown; negative: unknown }

export function PairList({ pairs, onChange, vector }: { pairs: readonly Pair[]; onChange: (pairs: Pair[]) => void; vector: VectorKind | undefined }): ReactNode {
  const set = (index: number, change: Partial<Pair>) => onChange(pairs.map((pair, position) => (position === index ? { ...pair, ...change } : pair)));
  return (
    <div className="field">
      <span className="label">Context pairs (<code>positive</code>, <code>negative</code>)</span>
      {pairs.map((pair, index) => (
        <div key={index} className="pair">
          <ExampleInput label={`Positive example of pair ${index + 1}`} value={pair.positive} vector={vector} onChange={(positive) => set(index, { positive })} />
          <ExampleInput label={`Negative example of pair ${index + 1}`} value={pair.negative} vector={vector} onChange={(negative) => set(index, { negative })} />
          <button type="button" className="button plain" aria-label="Remove pair" onClick={() => onChange(pairs.filter((_, position) => position !== index))}>×</button>
        </div>
      ))}
      <div><button type="button" className="button small" onClick={() => onChange([...pairs, { positive: '', negative: '' }])}>+ Pair</button></div>
    </div>
  );
}
