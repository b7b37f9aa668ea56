// SPDX-License-Identifier: Apache-2.0
/** The start page of an empty server: a first collection by one button, and the same as code. */
import { useState } from 'react';
import { send, wordsOf } from '../api/client';
import { apiPrefix } from '../api/prefix';
import { apiKey } from '../api/apiKey';
import { useAccess } from '../api/access';
import { go, link, useParam } from '../app/route';
import { CopyButton } from '../ui/CopyButton';
import { examples, firstCollection, firstPoints, firstRequest } from './sampleCollection';

export function FirstSteps() {
  const access = useAccess();
  const [language, setLanguage] = useParam('language', 'curl');
  const [state, setState] = useState<{ busy: boolean; error?: string }>({ busy: false });
  const texts = examples(location.origin + apiPrefix, apiKey() !== '');
  const shown = texts.find(({ name }) => name === language) ?? texts[0];
  const mayMake = access === undefined || access === 'manage';
  const make = async () => {
    setState({ busy: true });
    try {
      await send(firstRequest);
      await send(firstPoints);
      go(link(['collections', firstCollection, 'points']));
    } catch (error) {
      setState({ busy: false, error: wordsOf(error) });
    }
  };
  return (
    <div className="first">
      <div className="first-words">
        <h1>The server is running and has no collections yet.</h1>
        <p>
          A <b>collection</b> stores points, each with a vector and a JSON payload. The sample collection has six points, whose vectors
          place a lemon closer to an orange than to a potato.
        </p>
        <div className="row">
          <button type="button" className="button main large" disabled={state.busy || !mayMake} onClick={() => void make()}>
            {state.busy ? 'Working …' : 'Create a sample collection'}
          </button>
          <a className="button large" href={link(['collections'], { new: 'yes' })}>Create your own collection</a>
        </div>
        {!mayMake && <p className="soft">This API key does not have permission to create collections.</p>}
        {state.error && <p className="bad" role="alert">{state.error}</p>}
        <p className="soft">
          You can also <a href={link(['backups'])}>restore a backup or a snapshot</a>, or call any endpoint of the
          REST API from the <a href={link(['console'])}>console</a>.
        </p>
      </div>
      <div className="first-code">
        <div className="row apart">
          <div className="tabs" role="tablist" aria-label="Language">
            {texts.map(({ name, title }) => (
              <a key={name} role="tab" href={link([], { language: name })} aria-selected={name === shown?.name} aria-current={name === shown?.name ? 'page' : undefined}
                onClick={(event) => { event.preventDefault(); setLanguage(name); }}>{title}</a>
            ))}
          </div>
          <CopyButton text={shown?.text ?? ''} />
        </div>
        <pre tabIndex={0}>{shown?.text}</pre>
      </div>
    </div>
  );
}
