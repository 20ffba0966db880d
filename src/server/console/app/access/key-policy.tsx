/** The policy of an access key, which narrows the permissions of its user. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { adminGet } from '../base/admin.js';
import { expectUnchanged } from '../base/documents.js';
import { useAction, useLoad } from '../base/load.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { confirmAction } from '../ui/confirm.js';
import { Checkbox } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { Pending, showToast } from '../ui/notes.js';
import { PolicyText, problemOf } from '../ui/policy-text.js';
import { updateKey } from './calls.js';

/** The text of a policy, or null if the key inherits all permissions of its user. */
export type KeyPolicy = string | null;

const format = (policy: unknown): string => JSON.stringify(policy, null, 2);

const EXAMPLE = format({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Allow', Action: ['s3:GetObject'], Resource: ['arn:aws:s3:::BUCKET/*'] }],
});

export const isInvalid = (policy: KeyPolicy): boolean => policy !== null && problemOf(policy) !== undefined;

interface KeyPolicyFieldProps {
  readonly value: KeyPolicy;
  readonly onChange: (value: KeyPolicy) => void;
}

export function KeyPolicyField({ value, onChange }: KeyPolicyFieldProps): JSX.Element {
  const [kept, setKept] = useState(EXAMPLE);
  const toggle = (): void => {
    if (value !== null) setKept(value);
    onChange(value === null ? kept : null);
  };
  return (
    <>
      <Checkbox
        label={t('Restrict with a policy')}
        hint={t('The key can then do only what both this policy and its user allow.')}
        value={value !== null}
        onChange={toggle}
      />
      {value !== null && <PolicyText label={t('Policy')} value={value} onChange={onChange} />}
    </>
  );
}

async function readPolicy(accessKey: string, signal?: AbortSignal): Promise<KeyPolicy> {
  const info = await adminGet<{ impliedPolicy: boolean; policy: string }>(
    'info-service-account',
    { accessKey },
    signal,
  );
  return info.impliedPolicy ? null : format(JSON.parse(info.policy));
}

interface EditKeyPolicyProps {
  readonly accessKey: string;
  readonly onClose: () => void;
}

export function EditKeyPolicy({ accessKey, onClose }: EditKeyPolicyProps): JSX.Element {
  const loaded = useLoad((signal) => readPolicy(accessKey, signal), accessKey);
  const [draft, setDraft] = useState<KeyPolicy>();
  const { isBusy, error, run } = useAction();
  const mayChange = may('admin:UpdateServiceAccount');
  const seen = loaded.value;
  const policy = draft === undefined ? seen : draft;
  const read = async (signal: AbortSignal): Promise<void> => expectUnchanged(seen, await readPolicy(accessKey, signal));
  const save = async (next: KeyPolicy): Promise<void> => {
    // An empty document removes the policy.
    await updateKey(accessKey, { newPolicy: JSON.parse(next ?? '{}') as unknown });
    showToast(t('Saved.'));
    onClose();
  };
  const submit = (): void => {
    if (typeof policy === 'string') return run((closed) => read(closed).then(() => save(policy)));
    confirmAction({
      title: t('Remove the policy of {name}?', { name: accessKey }),
      action: t('Remove'),
      read,
      consequences: () => [t('The key then has all permissions of its user.')],
      run: () => save(null),
    });
  };
  return (
    <Dialog
      title={t('Policy of {name}', { name: accessKey })}
      {...(mayChange && { action: t('Save') })}
      isWide
      isBlocked={!mayChange || policy === undefined || policy === seen || isInvalid(policy)}
      isBusy={isBusy}
      error={error}
      onSubmit={submit}
      onClose={onClose}
    >
      {policy === undefined ? <Pending of={loaded} /> : <KeyPolicyField value={policy} onChange={setDraft} />}
      {!mayChange && <p class="hint">{t('You are not allowed to change this.')}</p>}
    </Dialog>
  );
}
