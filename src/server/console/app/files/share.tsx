/** The dialog that creates a presigned URL. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { fullTime } from '../base/format.js';
import { json } from '../base/http.js';
import { useAction } from '../base/load.js';
import { t } from '../base/text.js';
import { CopyField } from '../ui/copy-field.js';
import { Dialog } from '../ui/dialog.js';

interface ShareProps {
  readonly bucket: string;
  readonly objectKey: string;
  readonly versionId: string | undefined;
  readonly onClose: () => void;
}

interface Link {
  readonly url: string;
  readonly expires: string;
  readonly endsWithSession?: boolean;
}

const HOUR = 3600;

export function Share({ bucket, objectKey, versionId, onClose }: ShareProps): JSX.Element {
  const [seconds, setSeconds] = useState(24 * HOUR);
  const [made, setMade] = useState<Link & { readonly seconds: number }>();
  // Hide the URL when the user selects another duration, so that a URL with the wrong expiry is not copied.
  const link = made?.seconds === seconds ? made : undefined;
  const { isBusy, error, run } = useAction();
  const make = (): void =>
    run(async () => {
      const body = JSON.stringify({ bucket, key: objectKey, versionId, seconds });
      setMade({ ...(await json<Link>('link', { method: 'POST', body })), seconds });
    });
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
        <CopyField
          value={link.url}
          label={t('Presigned URL')}
          hint={t('Anyone with this URL can download the object until {time}.', { time: fullTime(link.expires) })}
        />
      )}
      {link?.endsWithSession === true && <p>{t('The URL stops working earlier if you log out.')}</p>}
    </Dialog>
  );
}
