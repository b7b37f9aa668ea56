// SPDX-License-Identifier: Apache-2.0
import { Dialog } from '../../ui/Dialog';
import { Checkbox } from '../../ui/Field';
import type { PayloadField } from '../fields';

interface Props { fields: readonly PayloadField[]; selected: readonly string[]; onChange: (columns: string[]) => void; onClose: () => void }

export function ColumnsDialog({ fields, selected, onChange, onClose }: Props) {
  return (
    <Dialog title="Columns" onClose={onClose}>
      <div className="column-list">
        {fields.map(({ name, type }) => (
          <Checkbox
            key={name} checked={selected.includes(name)}
            onChange={(isChecked) => onChange(isChecked ? [...selected, name] : selected.filter((other) => other !== name))}
          >
            {name} <span className="soft small">{type}</span>
          </Checkbox>
        ))}
      </div>
      <footer>
        <button type="button" className="button" onClick={() => onChange([])}>Reset</button>
        <button type="button" className="button main" onClick={onClose}>Done</button>
      </footer>
    </Dialog>
  );
}
