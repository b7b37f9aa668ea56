// SPDX-License-Identifier: Apache-2.0
import { Component, Suspense, useCallback, useEffect, useState, type ReactNode } from 'react';
import { useAccess } from '../api/access';
import { onUnauthorized } from '../api/client';
import { apiKey } from '../api/apiKey';
import { Empty, Failed, Loading } from '../ui/State';
import { Toasts } from '../ui/Toast';
import { ApiKeyDialog } from './ApiKeyDialog';
import { ShortcutsDialog } from './ShortcutsDialog';
import { pages, useShortcuts } from './keyboard';
import { RequestLogDialog } from './RequestLogDialog';
import { link, useRoute } from './route';
import { toggleTheme, useTheme } from './theme';
import { HealthBanner } from './HealthBanner';
import { viewOf } from './views';

const accessLabels = { manage: 'full access', read: 'read-only', collections: 'scoped' };

type OpenDialog = { dialog: 'key'; reason?: string } | { dialog: 'requests' } | { dialog: 'keys' } | undefined;

export function Layout() {
  const route = useRoute();
  const theme = useTheme();
  const access = useAccess();
  const [dialog, setDialog] = useState<OpenDialog>();
  const close = useCallback(() => setDialog(undefined), []);
  const View = viewOf(route);
  const page = pages.find(({ path }) => path[0] === route.path[0]);

  useShortcuts(useCallback(() => setDialog({ dialog: 'keys' }), []));
  useEffect(() => {
    // Prompt only once per page load, so that polling does not reopen a dialog that the user has dismissed.
    let hasPrompted = false;
    onUnauthorized((error) => {
      if (!hasPrompted) setDialog((old) => old ?? { dialog: 'key', reason: error.message });
      hasPrompted = true;
    });
  }, []);
  useEffect(() => {
    const names = route.path.length > 1 ? route.path.slice(1).reverse() : [page?.title ?? ''];
    // On narrow screens the navigation scrolls horizontally, so bring the current link into view.
    document.querySelector('.nav-links [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
    document.title = [...names, 'qdrantd'].filter((name) => name !== '').join(' · ');
  }, [route, page]);

  return (
    <div className="layout">
      <a className="skip" href="#main" onClick={(event) => {
        event.preventDefault();
        document.getElementById('main')?.focus();
      }}>Skip to content</a>
      <nav className="sidebar" aria-label="Main navigation">
        <a className="brand" href={link([])}>qdrantd</a>
        <div className="nav-links">
          {pages.map(({ title, path }) => <a key={title} href={link(path)} aria-current={page?.title === title ? 'page' : undefined}>{title}</a>)}
        </div>
        <div className="tools">
          <button type="button" onClick={() => setDialog({ dialog: 'requests' })}>Request log</button>
          <button type="button" onClick={() => setDialog({ dialog: 'key' })}>{apiKey() === '' || access === undefined ? 'API key' : `API key: ${accessLabels[access]}`}</button>
          <button type="button" onClick={toggleTheme} aria-label={`Switch to ${theme === 'dark' ? 'light' : 'dark'} theme`}>{theme === 'dark' ? 'Light' : 'Dark'}</button>
          <button type="button" className="only-wide" onClick={() => setDialog({ dialog: 'keys' })}>Shortcuts <kbd>?</kbd></button>
        </div>
      </nav>
      <main id="main" tabIndex={-1}>
        <HealthBanner isCompact={route.path[0] === 'cluster'} />
        <ErrorBoundary key={route.path.join('/')}>
          <Suspense fallback={<Loading />}>
            {View ? <View /> : <Empty title="Page not found"><a href={link([])}>Go to the overview</a></Empty>}
          </Suspense>
        </ErrorBoundary>
      </main>
      {dialog?.dialog === 'key' && <ApiKeyDialog reason={dialog.reason} onClose={close} />}
      {dialog?.dialog === 'requests' && <RequestLogDialog onClose={close} />}
      {dialog?.dialog === 'keys' && <ShortcutsDialog onClose={close} />}
      <Toasts />
    </div>
  );
}

/** Catches a rendering error in one view, so that the other views stay usable. */
class ErrorBoundary extends Component<{ children: ReactNode }, { error?: unknown }> {
  state: { error?: unknown } = {};
  static getDerivedStateFromError(error: unknown) {
    return { error };
  }
  render() {
    if (this.state.error === undefined) return this.props.children;
    return <Failed error={this.state.error} retry={() => location.reload()}><span>This view crashed. The other views still work.</span></Failed>;
  }
}
