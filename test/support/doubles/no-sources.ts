import { silentLog, SystemClock } from '../../../src/shared/base/index.js';
import { openSources } from '../../../src/server/iam/index.js';

/** Of a server that knows no OpenID provider, no LDAP and no certificates. */
export const NO_SOURCES = openSources(
  { openId: new Map(), ldap: () => '', certificates: () => '' },
  { region: '', authorities: [], clock: new SystemClock(), log: silentLog },
);
