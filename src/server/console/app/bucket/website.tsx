/** The static website setting. Routing rules and redirects that other clients wrote are shown and preserved. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { harmless } from '../base/consent.js';
import { useAction } from '../base/load.js';
import { escapeXml, parse } from '../base/s3.js';
import { session } from '../base/session.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { TextField } from '../ui/field.js';
import { Pending, Problem } from '../ui/notes.js';
import { Switch, useSetting, type PartProps, type Setting } from './parts.js';
import { serialize, textIn } from './rules.js';

const documentOf = (index: string, error = '', rules = ''): string =>
  `<WebsiteConfiguration><IndexDocument><Suffix>${escapeXml(index)}</Suffix></IndexDocument>` +
  `${error && `<ErrorDocument><Key>${escapeXml(error)}</Key></ErrorDocument>`}${rules}</WebsiteConfiguration>`;

export function Website({ bucket, onChange }: PartProps<string>): JSX.Element {
  const { loaded, read, save } = useSetting(bucket, 'website', onChange);
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const isOn = loaded.value !== '';
  const root = parse(loaded.value).documentElement;
  const redirect = root.querySelector('RedirectAllRequestsTo');
  const disable = (): void =>
    confirmAction({
      title: t('Disable the website?'),
      action: t('Disable'),
      read,
      consequences: () => [
        t('The website configuration and its routing rules are deleted. Public objects stay public.'),
      ],
      run: (consent) => save(consent, ''),
    });
  return (
    <>
      <Switch
        label={t('Serve as a website')}
        isOn={isOn}
        onEnable={() => save(harmless('adds a setting'), documentOf('index.html'))}
        onDisable={disable}
      />
      {isOn && <Addresses bucket={bucket} />}
      {redirect !== null && (
        <p class="hint">{t('All requests are redirected to {name}.', { name: textIn(redirect, 'HostName') })}</p>
      )}
      {isOn && redirect === null && <Documents key={loaded.value} root={root} save={save} />}
    </>
  );
}

function Addresses({ bucket }: { readonly bucket: string }): JSX.Element {
  const website = session.value?.website;
  if (website === undefined) return <p class="hint">{t('This server does not serve websites.')}</p>;
  const { scheme, domains } = website;
  const port = website.port === (scheme === 'https' ? 443 : 80) ? '' : `:${website.port}`;
  const isDomain = bucket.includes('.') && domains.includes(bucket);
  const hosts = isDomain ? [bucket] : domains.map((domain) => `${bucket}.${domain}`);
  return (
    <div class="site-urls">
      {hosts
        .map((host) => `${scheme}://${host}${port}/`)
        .map((url) => (
          <a key={url} href={url} target="_blank" rel="noreferrer">
            {url}
          </a>
        ))}
      <p class="hint">{t('Behind a proxy, the protocol and port can differ.')}</p>
    </div>
  );
}

interface DocumentsProps {
  readonly root: Element;
  readonly save: Setting['save'];
}

function Documents({ root, save }: DocumentsProps): JSX.Element {
  const [storedIndex, storedErrorKey] = [textIn(root, 'Suffix'), textIn(root, 'Key')];
  const [index, setIndex] = useState(storedIndex);
  const [errorKey, setErrorKey] = useState(storedErrorKey);
  const { isBusy, error, run } = useAction();
  const rules = root.querySelector('RoutingRules');
  const submit = (event: Event): void => {
    event.preventDefault();
    run(() =>
      save(
        harmless('stores the form as it is shown'),
        documentOf(index.trim(), errorKey.trim(), rules === null ? '' : serialize(rules)),
      ),
    );
  };
  return (
    <form onSubmit={submit}>
      <TextField label={t('Index document')} value={index} onChange={setIndex} />
      <TextField
        label={t('Error document')}
        value={errorKey}
        onChange={setErrorKey}
        hint={t('Optional. For a single-page application, use the index document.')}
      />
      {rules !== null && (
        <p class="hint">
          {t('The site has {count|routing rule|routing rules}. Edit rules with mts website set.', {
            count: rules.children.length,
          })}
        </p>
      )}
      <button type="submit" disabled={isBusy || index === '' || (index === storedIndex && errorKey === storedErrorKey)}>
        {t('Save')}
      </button>
      {error !== undefined && <Problem error={error} />}
    </form>
  );
}
