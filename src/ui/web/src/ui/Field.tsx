// SPDX-License-Identifier: Apache-2.0
import { useId, type ReactNode } from 'react';

interface Props {
  label: ReactNode;
  hint?: ReactNode;
  errorMessage?: string;
  /** Renders the control, given the ID that associates it with the label. */
  children: (id: string) => ReactNode;
}

export function Field({ label, hint, errorMessage, children }: Props) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {children(id)}
      {errorMessage ? <span className="error" role="alert">{errorMessage}</span> : hint && <span className="hint">{hint}</span>}
    </div>
  );
}

interface SelectProps<Value extends string> {
  id?: string;
  label?: string;
  value: Value;
  options: readonly (Value | { value: Value; title: string })[];
  onChange: (value: Value) => void;
}

export function Select<Value extends string>({ id, label, value, options, onChange }: SelectProps<Value>) {
  return (
    <select id={id} aria-label={label} className="input" value={value} onChange={(event) => onChange(event.target.value as Value)}>
      {options.map((option) => {
        const { value: name, title } = typeof option === 'string' ? { value: option, title: option } : option;
        return <option key={name} value={name}>{title}</option>;
      })}
    </select>
  );
}

export function Checkbox({ checked, onChange, children }: { checked: boolean; onChange: (checked: boolean) => void; children: ReactNode }) {
  return (
    <label className="check">
      <input type="checkbox" checked={checked} onChange={(event) => onChange(event.target.checked)} />
      <span>{children}</span>
    </label>
  );
}
