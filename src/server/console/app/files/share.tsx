/** The dialog that creates a presigned URL. */
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { fullTime } from '../base/format.js';
import { json } from '../base/http.js';
import { useAction } from '../base/load.js';
import { t } from '../base/text.js';
import { Dialog } from '../ui/dialog.js';
import { Field } from '../ui/field.js';

interface ShareProps {
  readonly bucket: string;
  readonly objectKey: string;
  readonly versionId: string | undefined;
  readonly onClose: () => void;
}

const HOUR = 3600;

export function Share({ bucket, objectKey, versionId, onClose }: ShareProps): JSX.Element {
  const [seconds, setSeconds] = useState(24 * HOUR);
  const [link, setLink] = useState<{
    readonly url: string;
    readonly expires: string;
    readonly endsWithSession?: boolean;
  }>();
  const [isCopied, setCopied] = useState(false);
  const field = useRef<HTMLInputElement>(null);
  const { isBusy, error, run } = useAction();
  const make = (): void =>
    run(async () => {
      const body = JSON.stringify({ bucket, key: objectKey, versionId, seconds });
      setLink(await json('link', { method: 'POST', body }));
      setCopied(false);
    });
  const copy = (): void => {
    field.current?.select();
    // The Clipboard API needs TLS; execCommand works everywhere.
    const isDone = document.execCommand('copy');
    setCopied(isDone);
  };
  const terms: readonly (readonly [seconds: number, words: string])[] = [
    [HOUR, t('1 hour')],
    [24 * HOUR, t('1 day')],
    [7 * 24 * HOUR, t('7 days')],
  ];
  return (
    <Dialog
      title={t('Share {name}', { name: objectKey.split('/').at(-1) ?? '' })}
      action={t('Create presigned URL')}
      isBusy={isBusy}
      error={error}
      onSubmit={make}
      onClose={onClose}
    >
      <fieldset class="choice">
        <legend>{t('Expires after')}</legend>
        {terms.map(([term, words]) => (
          <label key={term}>
            <input type="radio" name="term" checked={seconds === term} onChange={() => setSeconds(term)} />
            {words}
          </label>
        ))}
      </fieldset>
      {link !== undefined && (
        <Field
          label={t('Presigned URL')}
          hint={t('Anyone with this URL can download the object until {time}.', { time: fullTime(link.expires) })}
        >
          {(props) => (
            <span class="joined">
              <input
                {...props}
                ref={field}
                class="code"
                readOnly
                value={link.url}
                onFocus={(event) => event.currentTarget.select()}
              />
              <button type="button" onClick={copy}>
                {isCopied ? t('Copied') : t('Copy')}
              </button>
            </span>
          )}
        </Field>
      )}
      {link?.endsWithSession === true && <p>{t('The URL stops working earlier if you log out.')}</p>}
    </Dialog>
  );
}
