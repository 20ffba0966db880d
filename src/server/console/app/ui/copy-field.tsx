/** A read-only value with a button that copies it. */
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { t } from '../base/text.js';
import { Field } from './field.js';

interface CopyFieldProps {
  readonly label: string;
  readonly value: string;
  readonly hint?: string;
}

export function CopyField({ label, value, hint }: CopyFieldProps): JSX.Element {
  const [copied, setCopied] = useState<string>();
  const field = useRef<HTMLInputElement>(null);
  const copy = (): void => {
    field.current?.select();
    // Browsers offer the Clipboard API only on HTTPS or localhost. `execCommand` also works over plain HTTP.
    if (document.execCommand('copy')) setCopied(value);
  };
  return (
    <Field label={label} hint={hint}>
      {(props) => (
        <span class="joined">
          <input
            {...props}
            ref={field}
            class="code"
            readOnly
            value={value}
            onFocus={(event) => event.currentTarget.select()}
          />
          <button type="button" onClick={copy}>
            {copied === value ? t('Copied') : t('Copy')}
          </button>
        </span>
      )}
    </Field>
  );
}
