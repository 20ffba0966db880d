/** Who has access to a bucket's objects, and by which policies. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { adminGet } from '../base/admin.js';
import { holderName } from '../base/format.js';
import { useLoad } from '../base/load.js';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { Dialog } from '../ui/dialog.js';
import { Pending } from '../ui/notes.js';
import { Table } from '../ui/table.js';
import { Section } from './section.js';

const ACTIONS = ['list', 'read', 'write', 'delete'] as const;

interface Holder extends Readonly<Record<(typeof ACTIONS)[number], 'all' | 'some' | 'none'>> {
  readonly kind: 'anonymous' | 'user' | 'group' | 'role';
  readonly name: string;
  readonly policies: readonly string[];
}

export function WhoHasAccess({ bucket }: { readonly bucket: string }): JSX.Element | null {
  const [isOpen, setOpen] = useState(false);
  if (!['admin:GetPolicy', 'admin:ListUsers', 'admin:ListGroups'].every(may)) return null;
  return (
    <Section
      title={t('Who has access')}
      mayChange
      about={t('The users and groups whose policies apply to this bucket.')}
    >
      <button type="button" onClick={() => setOpen(true)}>
        {t('Show who has access')}
      </button>
      {isOpen && (
        <Dialog title={t('Access to {name}', { name: bucket })} isWide onClose={() => setOpen(false)}>
          <Holders bucket={bucket} />
        </Dialog>
      )}
    </Section>
  );
}

function Holders({ bucket }: { readonly bucket: string }): JSX.Element {
  const loaded = useLoad(
    (signal) => adminGet<{ holders: readonly Holder[] }>('mts/bucket-access', { bucket }, signal),
    bucket,
  );
  if (loaded.value === undefined) return <Pending of={loaded} />;
  const { holders } = loaded.value;
  const kinds = { anonymous: t('Public'), user: t('User'), group: t('Group'), role: t('OpenID role') };
  const reaches = { all: t('Yes'), some: t('Limited'), none: t('No') };
  return (
    <>
      {holders.length === 0 ? (
        <p>{t('No attached policy gives access to this bucket.')}</p>
      ) : (
        <Table class="holders" columns={[t('Name'), t('List'), t('Read'), t('Write'), t('Delete')]}>
          {holders.map((holder) => (
            <tr key={`${holder.kind} ${holder.name}`}>
              <th scope="row">
                {holderName(holder.name) || t('Anonymous')}
                <span class={holder.kind === 'anonymous' ? 'badge public' : 'badge'}>{kinds[holder.kind]}</span>
                <p class="hint">{holder.policies.join(', ') || t('Bucket policy')}</p>
              </th>
              {ACTIONS.map((action) => (
                <td key={action}>{reaches[holder[action]]}</td>
              ))}
            </tr>
          ))}
        </Table>
      )}
      <p class="hint">
        {t('Limited access depends on the object or on a condition. The policy simulator decides a single request.')}
      </p>
      <p class="hint">
        {t(
          'Not shown: the root user, access keys, and policies named by OpenID claims or certificates. The rows of LDAP users omit their groups.',
        )}
      </p>
    </>
  );
}
