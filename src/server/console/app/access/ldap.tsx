/**
 * Attaches policies to LDAP users and groups. Everything else about those users and groups is managed on the LDAP
 * server.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { holderName } from '../base/format.js';
import { useAction, useEditor } from '../base/load.js';
import { session } from '../base/session.js';
import { t } from '../base/text.js';
import { Editable } from '../ui/controls.js';
import { Dialog } from '../ui/dialog.js';
import { TextField } from '../ui/field.js';
import { showToast } from '../ui/notes.js';
import { listPolicyNames, mayAttach, saveLdapPolicies } from './calls.js';
import { Picks } from './picks.js';

type Kind = 'user' | 'group';

const titleOf = (kind: Kind): string =>
  kind === 'user' ? t('Attach policies to an LDAP user') : t('Attach policies to an LDAP group');

interface AttachToLdapProps {
  readonly kind: Kind;
  readonly reload: () => Promise<void>;
}

export function AttachToLdap({ kind, reload }: AttachToLdapProps): JSX.Element | null {
  const [isOpen, open, close] = useEditor<true>(reload);
  if (session.value?.hasLdap !== true || !mayAttach()) return null;
  return (
    <>
      <button type="button" onClick={() => open(true)}>
        {titleOf(kind)}
      </button>
      {isOpen && <LdapPolicies kind={kind} seen={[]} onClose={close} />}
    </>
  );
}

interface LdapPoliciesProps {
  readonly kind: Kind;
  /** The DN of the user or group. If it is omitted, the dialog asks for a name. */
  readonly dn?: string;
  readonly seen: readonly string[];
  readonly onClose: () => void;
}

export function LdapPolicies({ kind, dn, seen, onClose }: LdapPoliciesProps): JSX.Element {
  const [typed, setTyped] = useState('');
  const [policies, setPolicies] = useState(seen);
  const { isBusy, error, run } = useAction();
  const name = dn ?? typed.trim();
  const save = (): void =>
    run(async () => {
      await saveLdapPolicies(kind, name, seen, policies);
      showToast(t('Saved.'));
      onClose();
    });
  return (
    <Dialog
      title={dn === undefined ? titleOf(kind) : holderName(dn)}
      {...(mayAttach() && { action: t('Save') })}
      isBlocked={name === '' || policies.join() === seen.join()}
      isBusy={isBusy}
      error={error}
      onSubmit={save}
      onClose={onClose}
    >
      {dn === undefined && (
        <TextField
          label={kind === 'user' ? t('Login name or DN') : t('Distinguished name (DN)')}
          value={typed}
          onChange={setTyped}
          isFirst
        />
      )}
      <Editable isAllowed={mayAttach()}>
        <Picks label={t('Policies')} list={listPolicyNames} chosen={policies} onChange={setPolicies} />
      </Editable>
      <p class="hint">{t('LDAP users and groups are listed only while a policy is attached to them.')}</p>
    </Dialog>
  );
}
