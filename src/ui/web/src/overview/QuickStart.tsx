// SPDX-License-Identifier: Apache-2.0
/** The start page of an empty server. It creates a sample collection with one click, and shows the equivalent client code. */
import { useState } from 'react';
import { send, messageOf } from '../api/client';
import { apiPrefix } from '../api/prefix';
import { apiKey } from '../api/apiKey';
import { useAccess } from '../api/access';
import { navigate, link, useParam } from '../app/route';
import { CopyButton } from '../ui/CopyButton';
import { codeSnippets, sampleCollection, upsertRequest, createRequest } from './sampleCollection';

export function QuickStart() {
  const access = useAccess();
  const [language, setLanguage] = useParam('language', 'curl');
  const [state, setState] = useState<{ busy: boolean; error?: string }>({ busy: false });
  const snippets = codeSnippets(location.origin + apiPrefix, apiKey() !== '');
  const snippet = snippets.find(({ name }) => name === language) ?? snippets[0];
  const canCreate = access === undefined || access === 'manage';
  const createSample = async () => {
    setState({ busy: true });
    try {
      await send(createRequest);
      await send(upsertRequest);
      navigate(link(['collections', sampleCollection, 'points']));
    } catch (error) {
      setState({ busy: false, error: messageOf(error) });
    }
  };
  return (
    <div className="quick-start">
      <div className="quick-start-text">
        <h1>The server is running and has no collections yet.</h1>
        <p>
          A <b>collection</b> stores points, each with a vector and a JSON payload. The sample collection has six points, whose vectors
          place a lemon closer to an orange than to a potato.
        </p>
        <div className="row">
          <button type="button" className="button main large" disabled={state.busy || !canCreate} onClick={() => void createSample()}>
            {state.busy ? 'Working …' : 'Create a sample collection'}
          </button>
          <a className="button large" href={link(['collections'], { new: 'yes' })}>Create your own collection</a>
        </div>
        {!canCreate && <p className="soft">This API key does not have permission to create collections.</p>}
        {state.error && <p className="bad" role="alert">{state.error}</p>}
        <p className="soft">
          You can also <a href={link(['backups'])}>restore a backup or a snapshot</a>, or call any endpoint of the
          REST API from the <a href={link(['console'])}>console</a>.
        </p>
      </div>
      <div className="quick-start-code">
        <div className="row apart">
          <div className="tabs" role="tablist" aria-label="Language">
            {snippets.map(({ name, title }) => (
              <a key={name} role="tab" href={link([], { language: name })} aria-selected={name === snippet?.name} aria-current={name === snippet?.name ? 'page' : undefined}
                onClick={(event) => { event.preventDefault(); setLanguage(name); }}>{title}</a>
            ))}
          </div>
          <CopyButton text={snippet?.text ?? ''} />
        </div>
        <pre tabIndex={0}>{snippet?.text}</pre>
      </div>
    </div>
  );
}
