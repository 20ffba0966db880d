import { silentLog, SystemClock } from '../../../src/shared/base/index.js';
import { openSources } from '../../../src/server/iam/index.js';

/** The identity sources of a server without OpenID, LDAP or client certificate authentication. */
export const NO_SOURCES = openSources(
  { openId: new Map(), ldap: () => '', certificates: () => '' },
  { region: '', authorities: [], clock: new SystemClock(), log: silentLog },
);
