/** A bucket's replication rules, with the lag of each rule's target. */
import type { JSX } from 'preact';
import type { ReplicationTargetStatus } from '../../../../shared/client/admin/types.js';
import { useDocument } from '../base/documents.js';
import { json } from '../base/http.js';
import { useLoad } from '../base/load.js';
import { parse, pathOf } from '../base/s3.js';
import { t } from '../base/text.js';
import { lagText } from '../cluster/replication.js';
import { Pending, Problem } from '../ui/notes.js';
import { Filter, tagCondition, textIn, type Condition } from './rules.js';

const REFRESH_MS = 5000;

export function Replication({ bucket }: { readonly bucket: string }): JSX.Element {
  const loaded = useDocument(pathOf(bucket, '', { replication: '' }));
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  if (loaded.value === '') return <p class="hint">{t('Not replicated. Add a rule with mts replicate add.')}</p>;
  return <Rules bucket={bucket} rules={[...parse(loaded.value).querySelectorAll('Rule')]} />;
}

function Rules({ bucket, rules }: { readonly bucket: string; readonly rules: readonly Element[] }): JSX.Element {
  const path = pathOf(bucket, '', { 'replication-metrics': '2' });
  const metrics = useLoad(
    (signal) => json<{ mts: readonly ReplicationTargetStatus[] }>(path, { signal }),
    path,
    REFRESH_MS,
  );
  return (
    <>
      <ul class="rules">
        {rules.map((rule) => (
          <Rule key={textIn(rule, 'Priority')} rule={rule} targets={metrics.value?.mts ?? []} />
        ))}
      </ul>
      {metrics.error !== undefined && <Problem error={metrics.error} />}
    </>
  );
}

interface RuleProps {
  readonly rule: Element;
  readonly targets: readonly ReplicationTargetStatus[];
}

function Rule({ rule, targets }: RuleProps): JSX.Element {
  const arn = textIn(rule, 'Destination > Bucket');
  const target = targets.find((one) => one.arn === arn);
  const tags = [...rule.querySelectorAll('Tag')].filter((tag) => textIn(tag, 'Key') !== '');
  const conditions: Condition[] = [[t('Prefix'), textIn(rule, 'Prefix')], ...tags.map(tagCondition)];
  const options = [
    ['ExistingObjectReplication', t('Existing objects')],
    ['DeleteMarkerReplication', t('Delete markers')],
    ['DeleteReplication', t('Version deletions')],
    ['ReplicaModifications', t('Replica metadata changes')],
  ] as const;
  const included = options.filter(([name]) => textIn(rule, `${name} > Status`) === 'Enabled').map(([, label]) => label);
  const details = [
    ['ID', textIn(rule, 'ID')],
    [t('Priority'), textIn(rule, 'Priority')],
    [t('Storage class'), textIn(rule, 'StorageClass')],
  ].filter(([, value]) => value !== '');
  return (
    <li>
      <div>
        <Filter conditions={conditions} />
        {textIn(rule, 'Rule > Status') !== 'Enabled' && <span class="badge">{t('Disabled')}</span>}
        <p>{t('Replicate to {target}', { target: target ? `${target.endpoint}/${target.targetBucket}` : arn })}</p>
        {target !== undefined && <p>{lagText({ ...target, ...target.backlog })}</p>}
        {target?.lastError !== undefined && target.backlog.count > 0 && (
          <Problem error={new Error(target.lastError.message)} />
        )}
        <p class="hint">{t('Also replicates: {options}', { options: included.join(', ') || t('None') })}</p>
        <p class="hint">{details.map((pair) => pair.join(': ')).join(' · ')}</p>
      </div>
    </li>
  );
}
