/** Client-side routing: each view has a URL and a history entry. */
import type { ComponentChildren, JSX } from 'preact';
import { tryDecodeUri } from '../../../../shared/base/values.js';
import { Cell, useCell } from './cell.js';

/** The console's public path, which a reverse proxy can change. Scripts are served from `assets/` below it. */
export const ROOT = new URL(import.meta.url).pathname.replace(/assets\/[^/]*$/, '');

export interface Route {
  /** Relative to the console's root, decoded: `['files', 'photos']`. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

export type Query = Readonly<Record<string, string | undefined>>;

const read = (): Route => ({
  path: location.pathname.slice(ROOT.length).split('/').filter(Boolean).map(tryDecodeUri),
  query: new URLSearchParams(location.search),
});

export const route = new Cell(read());
addEventListener('popstate', () => route.set(read()));

export const useRoute = (): Route => useCell(route);

/** Parameters without a value are left out. */
export function addressOf(path: readonly string[], query: Query = {}): string {
  const given = Object.entries(query).filter((pair): pair is [string, string] => (pair[1] ?? '') !== '');
  const text = new URLSearchParams(given).toString();
  return ROOT + path.map(encodeURIComponent).join('/') + (text === '' ? '' : `?${text}`);
}

/** Navigates to a URL. With `isSame`, the URL replaces the current history entry instead of adding one. */
export function go(address: string, { isSame = false } = {}): void {
  if (address === location.pathname + location.search) return;
  history[isSame ? 'replaceState' : 'pushState'](null, '', address);
  route.set(read());
}

/** Navigates to the current path with some query parameters changed. */
export function goWith(query: Query, options?: { readonly isSame: boolean }): void {
  const { path, query: now } = route.value;
  go(addressOf(path, { ...Object.fromEntries(now), ...query }), options);
}

type LinkProps = JSX.AnchorHTMLAttributes<HTMLAnchorElement> & {
  readonly to: string;
  readonly children?: ComponentChildren;
};

export function Link({ to, children, ...rest }: LinkProps): JSX.Element {
  const onClick = (event: MouseEvent): void => {
    if (event.defaultPrevented || event.button !== 0 || event.metaKey || event.ctrlKey || event.shiftKey) return;
    event.preventDefault();
    go(to);
  };
  return (
    <a href={to} onClick={onClick} {...rest}>
      {children}
    </a>
  );
}
