/** The upload queue, shown in every view. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { useCell } from '../base/cell.js';
import { size } from '../base/format.js';
import { t } from '../base/text.js';
import { IconButton } from '../ui/controls.js';
import { Icon } from '../ui/icon.js';
import { Meter } from '../ui/meter.js';
import { confirmOverwrite } from './overwrite.js';
import { again, cancel, clearDone, uploads, type Upload } from './uploads.js';

const SHOWN_MAX = 200;

/**
 * The first `SHOWN_MAX` uploads keep their rows in every state, so that no button moves under the pointer. Of the later
 * uploads, up to `SHOWN_MAX` more have a row while they are being sent or need the user's attention.
 */
function shownOf(all: readonly Upload[]): readonly Upload[] {
  const later = all.slice(SHOWN_MAX).filter(({ state }) => ['sending', 'exists', 'failed'].includes(state));
  return [...all.slice(0, SHOWN_MAX), ...later.slice(0, SHOWN_MAX)];
}

export function UploadList(): JSX.Element | null {
  const all = useCell(uploads);
  const [isOpen, setOpen] = useState(true);
  if (all.length === 0) return null;
  const total = all.reduce((sum, { file }) => sum + file.size, 0);
  const sent = all.reduce((sum, { sentBytes }) => sum + sentBytes, 0);
  const done = all.filter(({ state }) => state === 'done').length;
  const isBusy = all.some(({ state }) => state === 'waiting' || state === 'sending');
  const existing = all.filter(({ state }) => state === 'exists');
  return (
    <section class="uploads" aria-label={t('Uploads')}>
      <header>
        <button type="button" class="quiet" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          <Icon name="upload" />
          {t('{done} of {count|file|files} uploaded', { done, count: all.length })}
        </button>
        {!isBusy && <IconButton icon="close" label={t('Close')} onClick={clearDone} />}
      </header>
      <Meter label={t('Uploads')} value={total === 0 ? done / all.length : sent / total} tone="good" />
      {isOpen && (
        <>
          {existing.length > 1 && (
            <p class="uploads-all">
              {t('{count|object already exists|objects already exist}.', { count: existing.length })}
              <button type="button" class="quiet" onClick={() => confirmOverwrite(existing)}>
                {t('Overwrite all')}
              </button>
              <button type="button" class="quiet" onClick={() => existing.forEach(({ id }) => cancel(id))}>
                {t('Skip all')}
              </button>
            </p>
          )}
          <ul>
            {shownOf(all).map((one) => (
              <UploadRow key={one.id} upload={one} />
            ))}
          </ul>
        </>
      )}
    </section>
  );
}

function UploadRow({ upload }: { readonly upload: Upload }): JSX.Element {
  const { id, key, file, state, sentBytes, message } = upload;
  const words = {
    waiting: t('Queued'),
    sending: `${size(sentBytes)} / ${size(file.size)}`,
    done: t('Uploaded'),
    failed: message === '' ? t('Upload failed') : message,
    exists: t('Already exists'),
    canceled: message === '' ? t('Canceled') : message,
  }[state];
  return (
    <li class={state}>
      <span class="name" title={key}>
        {key.split('/').at(-1)}
      </span>
      <span class="state">{words}</span>
      {state === 'exists' && (
        <button type="button" class="quiet" onClick={() => confirmOverwrite([upload])}>
          {t('Overwrite')}
        </button>
      )}
      {state === 'failed' && (
        <button type="button" class="quiet" onClick={() => again(id)}>
          {t('Retry')}
        </button>
      )}
      {state !== 'done' && state !== 'canceled' && (
        <IconButton icon="close" label={t('Cancel {name}', { name: key })} onClick={() => cancel(id)} />
      )}
    </li>
  );
}
