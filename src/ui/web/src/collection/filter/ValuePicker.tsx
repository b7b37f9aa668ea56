// SPDX-License-Identifier: Apache-2.0
/** Lets the user select or type the values of a field. Indexed fields show facet counts. */
import { useEffect, useState } from 'react';
import { path } from '../../api/request';
import { useRequest } from '../../api/useRequest';
import { Count } from '../../ui/Quantity';
import type { FieldType, PayloadField } from '../fields';
import { parseScalar, type Scalar } from './draft';

interface Props {
  collection: string;
  field?: PayloadField;
  name: string;
  type: FieldType;
  values: readonly Scalar[];
  onChange: (values: Scalar[]) => void;
}

interface FacetHit { value: Scalar; count?: number }

const facetLimit = 60;
const facetableTypes: readonly (FieldType | undefined)[] = ['keyword', 'integer', 'bool', 'uuid'];

export function ValuePicker({ collection, field, name, type, values, onChange }: Props) {
  const [typed, setTyped] = useState('');
  const [prefix, setPrefix] = useState('');
  useEffect(() => {
    const timer = setTimeout(() => setPrefix(typed), 200);
    return () => clearTimeout(timer);
  }, [typed]);
  const canFacet = facetableTypes.includes(field?.index);
  // The field may have more values than the facet limit, so the typed prefix is also applied on the server.
  const byPrefix = type === 'keyword' && prefix !== '' ? { filter: { must: [{ key: name, match: { prefix } }] } } : {};
  const facet = useRequest<{ hits: FacetHit[] }>(canFacet ? { method: 'POST', path: path('collections', collection, 'facet'), body: { key: name, limit: facetLimit, ...byPrefix } } : undefined);
  const suggestions: FacetHit[] = facet.data?.hits ?? (type === 'bool' ? [true, false] : (field?.examples ?? [])).map((value) => ({ value }));
  const isSame = (a: Scalar) => (b: Scalar) => String(a) === String(b) && typeof a === typeof b;
  const visible = [
    ...values.filter((value) => !suggestions.some((hit) => isSame(value)(hit.value))).map((value): FacetHit => ({ value })),
    ...suggestions.filter(({ value }) => String(value).toLowerCase().includes(typed.toLowerCase())),
  ];
  const toggle = (value: Scalar) => onChange(values.some(isSame(value)) ? values.filter((other) => !isSame(value)(other)) : [...values, value]);
  const addTyped = () => {
    const value = parseScalar(typed, type);
    if (typed !== '' && !values.some(isSame(value))) onChange([...values, value]);
    setTyped('');
  };
  return (
    <div className="values">
      <input
        className="input" value={typed} placeholder={visible.length > 0 ? 'Search the values, or type one and press Enter' : 'Type a value and press Enter'} aria-label="Value" autoComplete="off" spellCheck={false} autoFocus
        onChange={(event) => setTyped(event.target.value)}
        onBlur={() => { if (visible.length === 0) addTyped(); }}
        onKeyDown={(event) => {
          if (event.key !== 'Enter' || typed === '') return;
          event.preventDefault();
          addTyped();
        }}
      />
      <ul>
        {visible.map(({ value, count }) => (
          <li key={`${typeof value} ${value}`}>
            <label className="check">
              <input type="checkbox" checked={values.some(isSame(value))} onChange={() => toggle(value)} />
              <span className="name" title={String(value)}>{String(value) || '“”'}</span>
              {count !== undefined && <span className="soft"><Count value={count} /></span>}
            </label>
          </li>
        ))}
      </ul>
      {!canFacet && visible.length > 0 && <span className="soft small">These values come from a sample of points. Create a payload index to list and count all values.</span>}
    </div>
  );
}
