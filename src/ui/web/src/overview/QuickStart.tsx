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
        <h1>The server runs, and is empty.</h1>
        <p>
          A <b>collection</b> holds points: a vector each, and a payload of any JSON. Make a first one of six fruits,
          which knows that a lemon is closer to an orange than to a potato.
        </p>
        <div className="row">
          <button type="button" className="button main large" disabled={state.busy || !mayMake} onClick={() => void make()}>
            {state.busy ? 'Working …' : 'Make a first collection'}
          </button>
          <a className="button large" href={link(['collections'], { new: 'yes' })}>Make one of my own</a>
        </div>
        {!mayMake && <p className="soft">This key may read, but not make collections.</p>}
        {state.error && <p className="bad" role="alert">{state.error}</p>}
        <p className="soft">
          There is a backup, or a snapshot of another server? <a href={link(['backups'])}>Bring it back</a>. Whoever knows the API finds
          every endpoint in the <a href={link(['console'])}>console</a>.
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
