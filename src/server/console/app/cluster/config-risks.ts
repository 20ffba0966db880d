/** The configuration changes that need a confirmation, because they can lock users out or set the parity to zero. */
import { t } from '../base/text.js';

/** The consequences of the changes; empty if they need no confirmation. */
export function risksOf(subsystem: string, changes: Readonly<Record<string, string>>): readonly string[] {
  const hasNoParity = (key: string): boolean => /^\s*EC:\W*0+\s*$/i.test(changes[key] ?? '');
  const risks = [
    subsystem === 'api' &&
      !/^\s*(on|true|)\s*$/i.test(changes['root_access'] ?? '') &&
      t(
        'The root user and its access keys are locked out, also from this console. Make sure that another user is an administrator.',
      ),
    subsystem === 'storage_class' &&
      (hasNoParity('standard') || hasNoParity('rrs')) &&
      t('New objects have no parity in this storage class. The failure of one drive destroys them.'),
    subsystem.startsWith('identity_') && t('Users who log in through this provider can be locked out.'),
  ];
  return risks.filter((risk) => risk !== false);
}
