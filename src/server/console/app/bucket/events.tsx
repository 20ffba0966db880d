/** A bucket's event notification rules. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { harmless } from '../base/consent.js';
import { useDocument } from '../base/documents.js';
import { useAction, type Loaded } from '../base/load.js';
import { escapeXml, pathOf } from '../base/s3.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { Select, TextInput } from '../ui/controls.js';
import { Pending, Problem } from '../ui/notes.js';
import { addRule, Filter, Rules, textIn, type Condition, type RuleDocument } from './rules.js';
import { eventsOf, nameOf, TargetFault, useTargets, type Target } from './targets.js';

const WHAT = {
  changes: ['s3:ObjectCreated:*', 's3:ObjectRemoved:*'],
  created: ['s3:ObjectCreated:*'],
  removed: ['s3:ObjectRemoved:*'],
} as const;
type What = keyof typeof WHAT;

const wordsFor = (what: What): string =>
  ({ changes: t('Object created or removed'), created: t('Object created'), removed: t('Object removed') })[what];

function Rule({ rule }: { readonly rule: Element }): JSX.Element {
  const conditions = [...rule.querySelectorAll('FilterRule')].map((filter): Condition => [
    textIn(filter, 'Name') === 'suffix' ? t('Suffix') : t('Prefix'),
    textIn(filter, 'Value'),
  ]);
  return (
    <>
      <Filter conditions={conditions} />
      <p>{t('Send {events} to {target}', { events: eventsOf(rule), target: nameOf(textIn(rule, 'Queue')) })}</p>
    </>
  );
}

export function Events({ bucket, onChange }: { readonly bucket: string; readonly onChange: () => void }): JSX.Element {
  const path = pathOf(bucket, '', { notification: '' });
  const loaded = useDocument(path);
  const targets = useTargets();
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const document: RuleDocument = {
    path,
    wrap: (rules) => `<NotificationConfiguration>${rules}</NotificationConfiguration>`,
    onChange: () => loaded.reload().then(onChange),
  };
  return (
    <>
      <Rules
        document={document}
        text={loaded.value}
        consequence={t('The target no longer receives these events, and they cannot be sent later.')}
      >
        {(rule) => (
          <>
            <Rule rule={rule} />
            <TargetFault target={targets.value?.find(({ arn }) => nameOf(arn) === nameOf(textIn(rule, 'Queue')))} />
          </>
        )}
      </Rules>
      {may('admin:ServerInfo') ? (
        <NewRule document={document} targets={targets} />
      ) : (
        <p class="hint">{t('Adding a rule here requires the admin:ServerInfo permission, to list the targets.')}</p>
      )}
    </>
  );
}

interface NewRuleProps {
  readonly document: RuleDocument;
  readonly targets: Loaded<readonly Target[]>;
}

function NewRule({ document, targets }: NewRuleProps): JSX.Element {
  const [what, setWhat] = useState<What>('changes');
  const [prefix, setPrefix] = useState('');
  const [arn, setArn] = useState('');
  const action = useAction();
  const known = targets.value?.map((target) => target.arn);
  if (known === undefined) return <Pending of={targets} />;
  if (known.length === 0)
    return <p class="hint">{t('No notification target is configured. Add one under Cluster, Configuration.')}</p>;
  const chosen = arn || (known[0] ?? '');
  const add = (event: Event): void => {
    event.preventDefault();
    const rule = `<FilterRule><Name>prefix</Name><Value>${escapeXml(prefix)}</Value></FilterRule>`;
    const filter = prefix === '' ? '' : `<Filter><S3Key>${rule}</S3Key></Filter>`;
    const events = WHAT[what].map((name) => `<Event>${name}</Event>`).join('');
    const queue = `<Queue>${escapeXml(chosen)}</Queue>`;
    action.run(async () => {
      await addRule(
        harmless('only sends more events'),
        document,
        `<QueueConfiguration>${filter}${events}${queue}</QueueConfiguration>`,
      );
      setPrefix('');
    });
  };
  return (
    <>
      <form class="joined" onSubmit={add}>
        <Select
          label={t('Event types')}
          value={what}
          options={(Object.keys(WHAT) as What[]).map((name) => [name, wordsFor(name)])}
          onChange={setWhat}
        />
        <TextInput label={t('Prefix')} placeholder={t('Prefix, such as logs/')} value={prefix} onChange={setPrefix} />
        <Select label={t('Target')} value={chosen} options={known.map((one) => [one, nameOf(one)])} onChange={setArn} />
        <button type="submit" disabled={action.isBusy}>
          {t('Add rule')}
        </button>
      </form>
      {action.error !== undefined && <Problem error={action.error} />}
    </>
  );
}
