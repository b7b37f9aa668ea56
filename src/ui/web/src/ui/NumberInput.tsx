// SPDX-License-Identifier: Apache-2.0
import { useState, type ComponentProps } from 'react';

interface Props extends Omit<ComponentProps<'input'>, 'value' | 'onChange' | 'type'> {
  value: number | undefined;
  /** Receives `undefined` when the input is empty. */
  onChange: (value: number | undefined) => void;
}

/**
 * A number input that shows the raw text while it is being edited. Otherwise clearing it would restore the default, and the user's digits would be
 * appended to that.
 */
export function NumberInput({ value, onChange, ...inputProps }: Props) {
  const [typed, setTyped] = useState<string>();
  return (
    <input
      {...inputProps} type="number" className="input" value={typed ?? value ?? ''} onBlur={() => setTyped(undefined)}
      onChange={(event) => {
        setTyped(event.target.value);
        onChange(event.target.value === '' ? undefined : Number(event.target.value));
      }}
    />
  );
}
