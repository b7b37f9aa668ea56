// SPDX-License-Identifier: Apache-2.0
import { Component, Suspense, useCallback, useEffect, useState, type ReactNode } from 'react';
import { useAccess } from '../api/access';
import { whenDenied } from '../api/client';
import { apiKey } from '../api/apiKey';
import { Empty, Failed, Loading } from '../ui/State';
import { Toasts } from '../ui/Toast';
import { KeyDialog } from './ApiKeyDialog';
import { KeysDialog } from './ShortcutsDialog';
import { places, useKeyboard } from './keyboard';
import { RequestsDialog } from './RequestLogDialog';
import { link, useRoute } from './route';
import { switchTheme, useTheme } from './theme';
import { VerdictLine } from './HealthBanner';
import { viewOf } from './views';

const mayDo = { manage: 'full access', read: 'read-only', collections: 'scoped' };

type Shown = { dialog: 'key'; reason?: string } | { dialog: 'requests' } | { dialog: 'keys' } | undefined;

export function Frame() {
  const route = useRoute();
  const theme = useTheme();
  const access = useAccess();
  const [shown, setShown] = useState<Shown>();
  const close = useCallback(() => setShown(undefined), []);
  const View = viewOf(route);
  const place = places.find(({ path }) => path[0] === route.path[0]);

  useKeyboard(useCallback(() => setShown({ dialog: 'keys' }), []));
  useEffect(() => {
    // Once for each key: who closes the dialog has seen it.
    let isTold = false;
    whenDenied((error) => {
      if (!isTold) setShown((old) => old ?? { dialog: 'key', reason: error.message });
      isTold = true;
    });
  }, []);
  useEffect(() => {
    const names = route.path.length > 1 ? route.path.slice(1).reverse() : [place?.title ?? ''];
    // On a phone the places are a line that scrolls.
    document.querySelector('.places [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    document.title = [...names, 'qdrantd'].filter((name) => name !== '').join(' · ');
  }, [route, place]);

  return (
    <div className="frame">
      <a className="skip" href="#main" onClick={(event) => {
        event.preventDefault();
        document.getElementById('main')?.focus();
      }}>Skip to content</a>
      <nav className="side" aria-label="Main navigation">
        <a className="brand" href={link([])}>qdrantd</a>
        <div className="places">
          {places.map(({ title, path }) => <a key={title} href={link(path)} aria-current={place?.title === title ? 'page' : undefined}>{title}</a>)}
        </div>
        <div className="tools">
          <button type="button" onClick={() => setShown({ dialog: 'requests' })}>Request log</button>
          <button type="button" onClick={() => setShown({ dialog: 'key' })}>{apiKey() === '' || access === undefined ? 'API key' : `API key: ${mayDo[access]}`}</button>
          <button type="button" onClick={switchTheme} aria-label={`Switch to ${theme === 'dark' ? 'light' : 'dark'} theme`}>{theme === 'dark' ? 'Light' : 'Dark'}</button>
          <button type="button" className="only-wide" onClick={() => setShown({ dialog: 'keys' })}>Shortcuts <kbd>?</kbd></button>
        </div>
      </nav>
      <main id="main" tabIndex={-1}>
        <VerdictLine isShort={route.path[0] === 'cluster'} />
        <Guard key={route.path.join('/')}>
          <Suspense fallback={<Loading />}>
            {View ? <View /> : <Empty title="Page not found"><a href={link([])}>Go to the overview</a></Empty>}
          </Suspense>
        </Guard>
      </main>
      {shown?.dialog === 'key' && <KeyDialog reason={shown.reason} onClose={close} />}
      {shown?.dialog === 'requests' && <RequestsDialog onClose={close} />}
      {shown?.dialog === 'keys' && <KeysDialog onClose={close} />}
      <Toasts />
    </div>
  );
}

/** A mistake in one view leaves the others usable. */
class Guard extends Component<{ children: ReactNode }, { error?: unknown }> {
  state: { error?: unknown } = {};
  static getDerivedStateFromError(error: unknown) {
    return { error };
  }
  render() {
    if (this.state.error === undefined) return this.props.children;
    return <Failed error={this.state.error} retry={() => location.reload()}><span>This view crashed. The other views still work.</span></Failed>;
  }
}
