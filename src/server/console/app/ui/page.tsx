/** The frame of a view: its title, actions and content. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect } from 'preact/hooks';
import { addressOf, Link, useRoute } from '../base/route.js';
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
  /** The view handles its own scrolling. */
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
  /** The tab's URL path segment. */
  readonly part?: string;
  /** undefined means allowed. */
  readonly isAllowed?: boolean;
  readonly view: () => JSX.Element;
}

/** Views as tabs under one title. A URL without a tab's segment shows the first allowed tab. */
export function TabbedPage({
  title,
  root,
  tabs,
}: {
  readonly title: string;
  readonly root: string;
  readonly tabs: readonly Tab[];
}): JSX.Element {
  const [, wanted] = useRoute().path;
  const allowed = tabs.filter(({ isAllowed }) => isAllowed !== false);
  // A forbidden view has no tab; if it is opened by URL, the view itself reports the denial.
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
