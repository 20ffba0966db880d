/** A MinIO site accepts a revocation that it cannot deliver, and its peer can later undo it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { runMts, type Ended } from '../support/clients/mts.js';
import { temporaryFolder } from '../support/folders.js';
import { Member } from '../support/models/sites/member.js';
import { sampled } from '../support/soak.js';
import { keyOf, rotated, WAIT } from '../support/sites/site.js';
import { RELEASES } from './releases.js';

const POLL = { ...WAIT, interval: 1000 };

it.each(sampled(RELEASES.slice(-1), RELEASES.slice(0, -1)))(
  'mts reports a revocation on MinIO $date as successful only if all sites have it',
  async ({ program }) => {
    await using one = await Member.start('one', { program });
    await using two = await Member.start('two', { program });
    using folder = temporaryFolder('offline-peer');
    await one.join([two]);
    const mts = (line: string): Promise<Ended> => runMts(line.split(' '), { ...one.alias, ...two.alias });
    const applyFile = (content: object, flags = ''): Promise<Ended> => {
      const file = join(String(folder), 'storage.json');
      writeFileSync(file, JSON.stringify(content));
      return mts(`apply one ${file}${flags}`);
    };
    const apply = (users: readonly object[], flags = ''): Promise<Ended> =>
      applyFile({ users: users.map((user) => ({ ...user, policies: ['readwrite'] })) }, flags);
    const job = { ...keyOf('job'), user: 'ada' };
    const disableKey = (): Promise<Ended> => applyFile({ accessKeys: [{ ...job, status: 'disabled' }] });
    expect(await apply(['ada', 'bob', 'cleo'].map(keyOf))).toMatchObject({ code: 0, stderr: '' });
    expect(await applyFile({ accessKeys: [job] })).toMatchObject({ code: 0, stderr: '' });

    await two.stop();
    const revoke = (): Promise<Ended> => apply([rotated('ada')], ' --prune --yes');
    const failure = { code: 1, stderr: expect.stringContaining('two') as string };
    expect(await revoke()).toMatchObject(failure);
    // The next run must still find the differences.
    expect([await one.accepts(keyOf('ada')), await one.accepts(keyOf('bob'))]).toEqual([true, true]);
    expect(await mts('admin user remove one cleo')).toMatchObject(failure);
    expect(await one.accepts(keyOf('cleo'))).toBe(true);
    expect(await mts('admin accesskey disable one job')).toMatchObject(failure);
    expect(await one.accepts(keyOf('job'))).toBe(false);
    expect(await disableKey()).toMatchObject(failure);
    expect(await apply([keyOf('dora')])).toMatchObject({ code: 0, stderr: '' });

    await two.start();
    await expect.poll(disableKey, POLL).toMatchObject({ code: 0 });
    expect([await one.accepts(job), await two.accepts(job)]).toEqual([false, false]);
    expect(await revoke()).toMatchObject({ code: 0 });
    const keys = [rotated('ada'), ...['ada', 'bob', 'cleo'].map(keyOf)];
    for (const site of [one, two])
      expect(await Promise.all(keys.map((key) => site.accepts(key))), site.name).toEqual([true, false, false, false]);
  },
);
