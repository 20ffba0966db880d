/** Two sites change the tags of one version, and each receives the other's change before its own has arrived. */
import { expect, it } from 'vitest';

import { updatedReplica } from '../../../src/shared/bucket/replica-update.js';
import { afterLocalChange, changeTimeNs, markedAsReplica } from '../../../src/shared/bucket/replication-state.js';

const MOD_TIME_NS = 1_700_000_000_000_000_000n;
const VERSION = { modTimeNs: MOD_TIME_NS, metaUser: new Map<string, string>() };

it.each([
  ['in the same millisecond', MOD_TIME_NS + 5_000_000_000n],
  ["with clocks that are behind the version's time", MOD_TIME_NS - 5_000_000_000n],
])('sites agree on tags that they change %s', (_, nowNs) => {
  const replicated = { ...VERSION, metaSys: markedAsReplica(new Map(), MOD_TIME_NS) };
  const tagged = (tags: string) => ({
    ...replicated,
    metaUser: new Map([['X-Amz-Tagging', tags]]),
    metaSys: afterLocalChange(replicated, 'tags', nowNs, tags),
  });
  const received = (own: string, sent: string): string => {
    const update = { metaUser: new Map(), tags: sent, lock: {} };
    const changeTimesNs = { tags: changeTimeNs(tagged(sent), 'tags') };
    const { metaUser } = updatedReplica(
      tagged(own),
      { ...update, changeTimesNs },
      { nowMs: 0, mayBypass: false },
      nowNs,
    );
    return metaUser.get('X-Amz-Tagging') ?? '';
  };
  expect(received('state=a', 'state=b')).toBe(received('state=b', 'state=a'));
  expect(received('state=a', '')).toBe(received('', 'state=a'));
});
