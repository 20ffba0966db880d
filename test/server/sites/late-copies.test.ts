// @module-tag long
/** A copy that a site began to send before it received the deletion of that version. */
import { expect, it } from 'vitest';

import { Member, shortenTimers } from '../../support/models/sites/member.js';
import { WAIT } from '../../support/sites/site.js';

it('a site refuses a late replica of a null version whose deletion is still being replicated, and accepts a newer null version', async () => {
  shortenTimers();
  await using a = await Member.start('a');
  await using b = await Member.start('b');
  await using c = await Member.start('c');
  const at = (time: string): Record<string, string> => ({ 'x-minio-source-mtime': `2025-01-01T00:00:${time}Z` });
  await a.s3.createBucket('docs');
  await a.put('docs', 'note', 'text', at('00'));
  await a.join([b, c]);
  for (const site of [b, c]) {
    await expect.poll(() => site.targets('docs'), WAIT).toHaveLength(2);
    await expect.poll(() => site.keys('docs'), WAIT).toEqual(['note']);
  }
  await a.stop();
  await b.s3.delete('docs', 'note', { versionId: 'null' });
  await expect.poll(() => c.keys('docs'), WAIT).toEqual([]);

  const replica = { 'x-minio-source-replication-request': 'true', 'x-amz-replication-status': 'REPLICA' };
  const send = (time: string): Promise<unknown> =>
    c.s3.put('docs', 'note', Buffer.from('text'), { versionId: 'null', headers: { ...replica, ...at(time) } });
  await expect(send('00')).rejects.toMatchObject({ code: 'PreconditionFailed' });
  await send('00.001');
  expect(await c.keys('docs')).toEqual(['note']);
});
