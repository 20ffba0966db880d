/** The frame of a view: its name, what can be done there, and its contents. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { addressOf, Link, usePlace } from '../base/place.js';
import { t } from '../base/text.js';
import { Empty } from './notes.js';

export interface Crumb {
  readonly name: string;
  readonly to: string;
}

interface PageProps {
  readonly title: string;
  readonly crumbs?: readonly Crumb[];
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
  /** The view scrolls by itself. */
  readonly isFilled?: boolean;
}

export function Page({ title, crumbs = [], actions, children, isFilled }: PageProps): JSX.Element {
  useEffect(() => {
    document.title = `${title} · mts`;
  }, [title]);
  return (
    <main class={isFilled === true ? 'filled' : ''} id="main" tabIndex={-1}>
      <header class="page-head">
        <div class="where">
          {crumbs.length > 0 && (
            <nav aria-label="Breadcrumb">
              {crumbs.map(({ name, to }) => (
                <Link key={to} to={to}>
                  {name}
                </Link>
              ))}
            </nav>
          )}
          <h1>{title}</h1>
        </div>
        <div class="actions">{actions}</div>
      </header>
      {children}
    </main>
  );
}

export interface Tab {
  readonly name: string;
  /** What it adds to the address of the page. */
  readonly part?: string;
  /** undefined: for everybody. */
  readonly isAllowed?: boolean;
  readonly view: () => JSX.Element;
}

/** Views beside each other under one name. Without a part the address leads to the first that is allowed. */
export function TabbedPage({
  title,
  root,
  tabs,
}: {
  readonly title: string;
  readonly root: string;
  readonly tabs: readonly Tab[];
}): JSX.Element {
  const [, wanted] = usePlace().path;
  const allowed = tabs.filter(({ isAllowed }) => isAllowed !== false);
  // What is not allowed has no tab, and says so to who comes by its address.
  const shown = wanted === undefined ? allowed[0] : tabs.find(({ part }) => part === wanted);
  return (
    <Page title={title}>
      <nav class="tabs" aria-label={title}>
        {allowed.map((tab) => (
          <Link
            key={tab.name}
            to={addressOf(tab.part === undefined ? [root] : [root, tab.part])}
            aria-current={tab === shown ? 'page' : undefined}
          >
            {tab.name}
          </Link>
        ))}
      </nav>
      {shown === undefined ? <Empty title={t('Page not found')} /> : shown.view()}
    </Page>
  );
}
