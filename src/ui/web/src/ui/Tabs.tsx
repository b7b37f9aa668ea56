// SPDX-License-Identifier: Apache-2.0
/** Tabs are links, so the URL records which tab is open. */
export interface Tab { title: string; href: string; isOpen: boolean }

export function Tabs({ label, tabs }: { label: string; tabs: readonly Tab[] }) {
  return (
    <nav className="tabs" aria-label={label}>
      {tabs.map((tab) => <a key={tab.href} href={tab.href} aria-current={tab.isOpen ? 'page' : undefined}>{tab.title}</a>)}
    </nav>
  );
}
