/** Identity and access management: users, groups, policies and access keys. */
import type { JSX } from 'preact';
import { may } from '../base/session.js';
import { t } from '../base/text.js';
import { TabbedPage } from '../ui/page.js';
import { Groups } from './groups.js';
import { Keys } from './keys.js';
import { Policies } from './policies.js';
import { Simulator } from './simulator.js';
import { Users } from './users.js';
import '../style/cluster.css';

export const Access = (): JSX.Element => (
  <TabbedPage
    title={t('Access')}
    root="access"
    tabs={[
      { name: t('Users'), part: 'users', isAllowed: may('admin:ListUsers'), view: () => <Users /> },
      { name: t('Groups'), part: 'groups', isAllowed: may('admin:ListGroups'), view: () => <Groups /> },
      { name: t('Policies'), part: 'policies', isAllowed: may('admin:ListUserPolicies'), view: () => <Policies /> },
      { name: t('Access keys'), part: 'keys', view: () => <Keys /> },
      { name: t('Policy simulator'), part: 'simulator', isAllowed: may('admin:GetPolicy'), view: () => <Simulator /> },
    ]}
  />
);
