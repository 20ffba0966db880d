/** The policy simulator: whether the server allows a request, and which statement decides. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Simulation } from '../../../../shared/client/identities/simulation.js';
import { adminRequest } from '../base/admin.js';
import { useAction } from '../base/load.js';
import { t } from '../base/text.js';
import { Field, TextField } from '../ui/field.js';
import { Problem } from '../ui/notes.js';

const BLANK = { kind: 'user', name: '', action: 's3:GetObject', resource: '', versionId: '', conditions: '' };

function conditionsOf(text: string): Record<string, readonly string[]> {
  const conditions = new Map<string, readonly string[]>();
  for (const line of text.split('\n').filter((one) => one.trim() !== '')) {
    const [key = '', value] = line.trim().split(/=(.*)/s);
    if (value === undefined) throw new Error(t('Write each condition value as KEY=VALUE.'));
    conditions.set(key, [...(conditions.get(key) ?? []), value]);
  }
  return Object.fromEntries(conditions);
}

export function Simulator(): JSX.Element {
  const [form, setForm] = useState(BLANK);
  const [result, setResult] = useState<{ readonly form: typeof BLANK; readonly simulation: Simulation }>();
  const { isBusy, error, run } = useAction();
  const set = (field: keyof typeof BLANK) => (value: string) => setForm({ ...form, [field]: value });
  const isAnonymous = form.kind === 'anonymous';
  const submit = (event: Event): void => {
    event.preventDefault();
    run(async () => {
      const [bucket, key] = form.resource.split(/\/(.*)/s);
      const { action, versionId } = form;
      const request = { action: action.trim(), bucket, key, versionId, conditions: conditionsOf(form.conditions) };
      const text = await adminRequest(
        'POST',
        'mts/simulate-policy',
        {},
        { [form.kind]: isAnonymous || form.name, request },
      );
      setResult({ form, simulation: JSON.parse(text) as Simulation });
    });
  };
  return (
    <form class="simulator" onSubmit={submit}>
      <Field label={t('Requester')}>
        {(props) => (
          <select {...props} value={form.kind} onChange={(event) => set('kind')(event.currentTarget.value)}>
            <option value="user">{t('User')}</option>
            <option value="group">{t('Group')}</option>
            <option value="accessKey">{t('Access key')}</option>
            <option value="anonymous">{t('Anonymous')}</option>
          </select>
        )}
      </Field>
      {!isAnonymous && (
        <TextField label={t('Name')} value={form.name} onChange={set('name')} more={{ required: true }} />
      )}
      <TextField label={t('Action')} value={form.action} onChange={set('action')} more={{ required: true }} />
      <TextField
        label={t('Resource')}
        hint={t('BUCKET, BUCKET/KEY or its ARN; empty for an action on the server.')}
        value={form.resource}
        onChange={set('resource')}
      />
      <TextField label={t('Version ID')} value={form.versionId} onChange={set('versionId')} />
      <Field label={t('Condition values')} hint={t('One for each line, such as aws:SourceIp=10.0.0.7.')}>
        {(props) => (
          <textarea
            {...props}
            class="code"
            rows={3}
            spellcheck={false}
            value={form.conditions}
            onInput={(event) => set('conditions')(event.currentTarget.value)}
          />
        )}
      </Field>
      <p>
        <button type="submit" class="primary" disabled={isBusy}>
          {t('Simulate')}
        </button>
      </p>
      {error !== undefined && <Problem error={error} />}
      <div role="status">
        {result?.form === form && error === undefined && <Result simulation={result.simulation} />}
      </div>
    </form>
  );
}

function Result({ simulation }: { readonly simulation: Simulation }): JSX.Element {
  const { allowed, reason, statement, unmetStatement } = simulation;
  const { document } = statement ?? unmetStatement ?? {};
  return (
    <>
      <p>
        <span class={`state ${allowed ? 'good' : 'bad'}`}>{allowed ? t('Allowed') : t('Denied')}</span> {reason}
      </p>
      {document !== undefined && <pre class="code">{JSON.stringify(document, null, 2)}</pre>}
    </>
  );
}
