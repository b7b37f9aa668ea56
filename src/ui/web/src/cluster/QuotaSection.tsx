// SPDX-License-Identifier: Apache-2.0
import { useState } from 'react';
import { send, messageOf } from '../api/client';
import type { ApiRequest } from '../api/request';
import { Dialog } from '../ui/Dialog';
import { Checkbox, Field } from '../ui/Field';
import { RequestView } from '../ui/RequestView';
import { toast } from '../ui/Toast';
import type { QuotaConfig, Quotas } from './placement';

interface Props { quotas: Quotas; canManage: boolean; onChange: () => void }

/** Shows and edits the disk and memory usage limits at which peers reject writes. */
export function QuotaSection({ quotas, canManage, onChange }: Props) {
  const [isOpen, setOpen] = useState(false);
  const { config, usage } = quotas;
  const limits = [
    config.max_disk_usage_percent && `${config.max_disk_usage_percent} % disk usage`,
    config.max_resident_memory_percent && `${config.max_resident_memory_percent} % memory usage`,
  ].filter(Boolean);
  return (
    <section aria-label="Quotas">
      <div className="row apart">
        <h2>Quotas: {config.enabled && limits.length > 0 ? 'on' : 'off'}</h2>
        {canManage && <button type="button" className="button small" onClick={() => setOpen(true)}>Edit …</button>}
      </div>
      <p className="soft">
        {config.enabled && limits.length > 0 ? `Writes that add data are rejected at ${limits.join(' or ')}.` : 'Writes are accepted until a disk is full.'}
        {' '}This peer currently uses {usage.disk_usage_percent ?? '–'} % of its disk and {usage.resident_memory_percent ?? '–'} % of its memory.
      </p>
      {isOpen && <QuotaDialog config={config} onChange={onChange} onClose={() => setOpen(false)} />}
    </section>
  );
}

function QuotaDialog({ config, onChange, onClose }: { config: QuotaConfig; onChange: () => void; onClose: () => void }) {
  const [enabled, setEnabled] = useState(config.enabled);
  const [disk, setDisk] = useState(String(config.max_disk_usage_percent ?? ''));
  const [memory, setMemory] = useState(String(config.max_resident_memory_percent ?? ''));
  const [errorMessage, setErrorMessage] = useState<string>();
  const request: ApiRequest = {
    method: 'PUT', path: '/quotas',
    body: {
      enabled,
      ...(disk === '' ? {} : { max_disk_usage_percent: Number(disk) }),
      ...(memory === '' ? {} : { max_resident_memory_percent: Number(memory) }),
      ...(config.release_margin_percent == null ? {} : { release_margin_percent: config.release_margin_percent }),
    },
  };
  const save = async () => {
    try {
      await send(request);
      toast('Quotas updated on all peers.');
      onChange();
      onClose();
    } catch (error) {
      setErrorMessage(messageOf(error));
    }
  };
  return (
    <Dialog title="Quotas" onClose={onClose}>
      <form className="stack" onSubmit={(event) => { event.preventDefault(); void save(); }}>
        <p className="soft">A peer that reaches a limit rejects writes that add data. It still accepts reads and deletions.</p>
        <Checkbox checked={enabled} onChange={setEnabled}>Enforce quotas (<code>enabled</code>)</Checkbox>
        <div className="fields wide">
          <Field label={<code>max_disk_usage_percent</code>} hint="Disk usage limit. Leave empty for no limit.">{(id) => <input id={id} className="input" type="number" min={1} max={100} value={disk} onChange={(event) => setDisk(event.target.value)} />}</Field>
          <Field label={<code>max_resident_memory_percent</code>} hint="Resident memory limit. Leave empty for no limit.">{(id) => <input id={id} className="input" type="number" min={1} max={100} value={memory} onChange={(event) => setMemory(event.target.value)} />}</Field>
        </div>
        <RequestView request={request} />
        {errorMessage && <p className="bad" role="alert">{errorMessage}</p>}
        <footer>
          <button type="button" className="button" onClick={onClose}>Cancel</button>
          <button type="submit" className="button main">Save</button>
        </footer>
      </form>
    </Dialog>
  );
}
