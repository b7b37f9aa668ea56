// SPDX-License-Identifier: Apache-2.0
import { Dialog } from '../../ui/Dialog';
import { Check } from '../../ui/Field';
import type { PayloadField } from '../fields';

interface Props { fields: readonly PayloadField[]; chosen: readonly string[]; onChange: (columns: string[]) => void; onClose: () => void }

export function ColumnsDialog({ fields, chosen, onChange, onClose }: Props) {
  return (
    <Dialog title="Columns" onClose={onClose}>
      <div className="column-list">
        {fields.map(({ name, type }) => (
          <Check
            key={name} checked={chosen.includes(name)}
            onChange={(isWanted) => onChange(isWanted ? [...chosen, name] : chosen.filter((other) => other !== name))}
          >
            {name} <span className="soft small">{type}</span>
          </Check>
        ))}
      </div>
      <footer>
        <button type="button" className="button" onClick={() => onChange([])}>Reset</button>
        <button type="button" className="button main" onClick={onClose}>Done</button>
      </footer>
    </Dialog>
  );
}
