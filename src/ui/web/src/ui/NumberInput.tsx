// SPDX-License-Identifier: Apache-2.0
import { useState, type ComponentProps } from 'react';

interface Props extends Omit<ComponentProps<'input'>, 'value' | 'onChange' | 'type'> {
  value: number | undefined;
  /** `undefined` while it is empty. */
  onChange: (value: number | undefined) => void;
}

/** A number. While somebody types, the box shows what was typed: a default that came back into an emptied box would be typed on. */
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
