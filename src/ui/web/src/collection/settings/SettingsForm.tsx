// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import type { CollectionInfo } from '../info';
import { Confirm } from '../../ui/Confirm';
import { Field, Select } from '../../ui/Field';
import { NumberInput } from '../../ui/NumberInput';
import { currentQuantization, currentValue, idOf, quantizations, settingGroups, settingsRequest, type Quantization, type Setting } from './settingList';

interface Props { collection: string; info: CollectionInfo; canEdit: boolean; onDone: () => void }

/** Edits the collection's settings. Changed fields are highlighted and saved together in one request. */
export function SettingsForm({ collection, info, canEdit, onDone }: Props) {
  const [changes, setChanges] = useState<ReadonlyMap<Setting, unknown>>(new Map());
  const [quantization, setQuantization] = useState<Quantization>();
  const [isConfirming, setConfirming] = useState(false);
  const request = settingsRequest(collection, changes, quantization);
  const count = changes.size + Number(quantization !== undefined);
  const discard = () => {
    setChanges(new Map());
    setQuantization(undefined);
  };
  const set = (setting: Setting, value: unknown) => {
    const next = new Map(changes);
    if (value === undefined || value === currentValue(info, setting)) next.delete(setting);
    else next.set(setting, value);
    setChanges(next);
  };
  const selected = quantization ?? currentQuantization(info);
  return (
    <fieldset className="setting-form" disabled={!canEdit}>
      <section className="setting-group">
        <div><h3>Quantization</h3><p className="soft small">Searches score compressed vectors that are kept in RAM. The original vectors are still stored.</p></div>
        <Field label={<code>quantization_config</code>} hint={quantizations[selected].description}>
          {(id) => (
            <Select
              id={id} value={selected} options={(Object.keys(quantizations) as Quantization[]).map((value) => ({ value, title: quantizations[value].title }))}
              onChange={(next) => setQuantization(next === currentQuantization(info) ? undefined : next)}
            />
          )}
        </Field>
      </section>
      {settingGroups.map(({ title, description, settings }) => (
        <section key={title} className="setting-group">
          <div><h3>{title}</h3><p className="soft small">{description}</p></div>
          <div className="setting-fields">
            {settings.map((setting) => (
              <div key={idOf(setting)} className={changes.has(setting) ? 'changed' : ''}>
                <Field label={<code>{setting.name}</code>} hint={setting.hint}>
                  {(id) => <Control id={id} setting={setting} value={changes.has(setting) ? changes.get(setting) : currentValue(info, setting)} onChange={(value) => set(setting, value)} />}
                </Field>
              </div>
            ))}
          </div>
        </section>
      ))}
      {request && (
        <div className="changes" role="status">
          <span>{count === 1 ? '1 setting' : `${count} settings`} changed</span>
          <button type="button" className="button" onClick={discard}>Discard</button>
          <button type="button" className="button main" onClick={() => setConfirming(true)}>Review and save</button>
        </div>
      )}
      {isConfirming && request && (
        <Confirm title="Update collection settings" confirmLabel="Save" request={request} successMessage="Settings saved." onDone={() => { discard(); onDone(); }} onClose={() => setConfirming(false)}>
          The collection stays available. Indexes that the change affects are rebuilt in the background.
        </Confirm>
      )}
    </fieldset>
  );
}

function Control({ id, setting, value, onChange }: { id: string; setting: Setting; value: unknown; onChange: (value: unknown) => void }) {
  if (setting.kind === 'switch') {
    const text = value === undefined ? '' : String(value);
    return (
      <select id={id} className="input" value={text} onChange={(event) => onChange(event.target.value === '' ? undefined : event.target.value === 'true')}>
        {text === '' && <option value="">not set</option>}
        <option value="true">{setting.name === 'enabled' ? 'on' : 'allowed'}</option>
        <option value="false">{setting.name === 'enabled' ? 'off' : 'rejected'}</option>
      </select>
    );
  }
  return (
    <NumberInput id={id} min={0} step={setting.kind === 'fraction' ? 0.05 : 1} placeholder="not set" value={typeof value === 'number' ? value : undefined} onChange={onChange} />
  );
}
