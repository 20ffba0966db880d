/** Errors, empty states, loading indicators and notifications. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Cell, useCell } from '../base/cell.js';
import { duration } from '../base/format.js';
import { isDenied } from '../base/http.js';
import { lateError, outdated, type Loaded } from '../base/load.js';
import { t } from '../base/text.js';
import { Icon } from './icon.js';

export const Problem = ({ error, onRetry }: { readonly error: Error; readonly onRetry?: () => void }): JSX.Element => (
  <p class="problem" role="alert">
    <Icon name="warning" />
    <span>{error.message}</span>
    {onRetry !== undefined && (
      <button type="button" class="quiet" onClick={onRetry}>
        {t('Retry')}
      </button>
    )}
  </p>
);

/** A view, or a part of one, with nothing in it. */
export const Empty = ({
  title,
  children,
}: {
  readonly title: string;
  readonly children?: ComponentChildren;
}): JSX.Element => (
  <div class="empty">
    <p class="empty-title">{title}</p>
    {children}
  </div>
);

/** A placeholder for content that is loading. */
export const Waiting = (): JSX.Element => (
  <div class="waiting" role="status">
    <span class="hidden">{t('Loading')}</span>
    <i />
    <i />
    <i />
  </div>
);

/** Stands in for a value that is loading or failed to load, so that an error never looks like an empty result. */
export const Pending = ({ of: { error, reload } }: { readonly of: Loaded<unknown> }): JSX.Element =>
  error === undefined ? (
    <Waiting />
  ) : isDenied(error) ? (
    <p class="hint denied">{t('You are not allowed to view this.')}</p>
  ) : (
    <Problem error={error} onRetry={() => void reload()} />
  );

/**
 * Shows the age of the oldest data on the page whose refresh has failed or is overdue. The notice floats above the
 * page, so that no control moves when it appears.
 */
export function DataAge(): JSX.Element | null {
  const times = useCell(outdated).map(({ loadedMs }) => loadedMs);
  const [, redraw] = useState({});
  const isShown = times.length > 0;
  useEffect(() => {
    const ticker = isShown ? setInterval(() => redraw({}), 1000) : undefined;
    return () => clearInterval(ticker);
  }, [isShown]);
  if (!isShown) return null;
  return (
    <p class="data-age">
      <Icon name="clock" /> {t('This data is {age} old.', { age: duration(Date.now() - Math.min(...times)) })}
    </p>
  );
}

const news = new Cell<{ readonly text: string } | undefined>(undefined);
let timer: ReturnType<typeof setTimeout> | undefined;

/** Shows a notification that disappears after a while. */
export function showToast(text: string): void {
  clearTimeout(timer);
  news.set({ text });
  timer = setTimeout(() => news.set(undefined), 5000);
}

lateError.follow(() => showToast(lateError.value?.message ?? ''));

export function Toasts(): JSX.Element {
  const said = useCell(news);
  return (
    <div class="news" role="status">
      {said !== undefined && <p>{said.text}</p>}
    </div>
  );
}
