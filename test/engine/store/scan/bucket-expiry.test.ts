import { describe, expect, it } from 'vitest';

import { SystemClock, type Log } from '../../../../src/shared/base/index.js';
import { createStore, type Store } from '../../../../src/engine/store/index.js';
import { BUCKET, TestSet, body, content, finalizeWithMd5 } from '../../../support/drives/test-set.js';
import { fastPause } from '../../../support/drives/healing-setup.js';
import { until } from '../../../support/wait.js';

const DAY_MS = 24 * 3_600_000;

class MovedClock extends SystemClock {
  aheadMs = 0;
  override now(): number {
    return super.now() + this.aheadMs;
  }
}

const rule = (inner: string): string => `<Rule><Status>Enabled</Status>${inner}</Rule>`;
const expiresAfter = (days: number, filter: string, more = ''): string =>
  rule(`<Filter>${filter}</Filter><Expiration><Days>${days}</Days>${more}</Expiration>`);

describe('lifecycle expiration', () => {
  it('deletes only the due objects in the next scan cycle', async () => {
    await using testSet = await TestSet.begin(4);
    const clock = new MovedClock();
    const said: string[] = [];
    const log: Log = {
      info: () => {},
      warn: (message) => void said.push(message),
      error: (message) => void said.push(message),
    };
    const { deployment, locker, random } = testSet.context;
    const reported: string[] = [];
    const store = createStore({
      deployment,
      locker,
      clock,
      random,
      log,
      schedule: fastPause,
      scannerCycleMs: () => 1000,
      onExpired: ({ key }) => Promise.resolve(void reported.push(key)),
    });
    const put = (key: string, tags = ''): Promise<unknown> =>
      store.put(BUCKET, key, body(content(10)), {
        metaUser: new Map([['X-Amz-Tagging', tags]]),
        finalize: finalizeWithMd5,
      });
    const walked = async (): Promise<void> => {
      const { cycle } = store.healing.scanner();
      await until(() => store.healing.scanner().cycle > cycle + 1);
    };
    await put('null');
    await store.updateBucket(BUCKET, new Map([['VersioningConfigXML', versioning]]));
    await put('null');
    for (const key of ['tmp/a', 'tmp/b', 'kept', 'whole', 'whole']) await put(key);
    for (const color of ['red', 'blue']) await put(color, `color=${color}`);
    for (let i = 0; i < 5; i++) await put('often');
    await put('gone');
    const { versionId } = await store.stat(BUCKET, 'gone', {});
    await store.delete(BUCKET, 'gone', {});
    await store.delete(BUCKET, 'gone', { versionId });
    await store.updateBucket(
      BUCKET,
      new Map([
        [
          'LifecycleConfigXML',
          Buffer.from(
            `<LifecycleConfiguration>${[
              expiresAfter(1, '<Prefix>tmp/</Prefix>'),
              expiresAfter(1, '<Tag><Key>color</Key><Value>red</Value></Tag>'),
              expiresAfter(1, '<Prefix>whole</Prefix>', '<ExpiredObjectAllVersions>true</ExpiredObjectAllVersions>'),
              rule(
                '<Filter><Prefix>often</Prefix></Filter><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration>',
              ),
              rule(
                '<Filter><Prefix>gone</Prefix></Filter><Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>',
              ),
              rule(
                '<Filter><Prefix>null</Prefix></Filter><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>',
              ),
              expiresAfter(300, ''),
            ].join('')}</LifecycleConfiguration>`,
          ),
        ],
      ]),
    );

    store.healing.start();
    await walked();
    expect(await versionsIn(store)).toEqual({
      blue: 'o', kept: 'o', null: 'oo', often: 'ooooo', red: 'o', 'tmp/a': 'o', 'tmp/b': 'o', whole: 'oo',
    }); // prettier-ignore

    clock.aheadMs = 3 * DAY_MS;
    await put('changes');
    await walked();
    const after = {
      blue: 'o',
      changes: 'o',
      kept: 'o',
      null: 'o',
      often: 'ooo',
      red: 'do',
      'tmp/a': 'do',
      'tmp/b': 'do',
    };
    expect(await versionsIn(store)).toEqual(after);
    expect([...new Set(reported)].toSorted()).toEqual(['gone', 'null', 'often', 'red', 'tmp/a', 'tmp/b', 'whole']);

    // If the clock jumps far ahead, expiration waits a day so that an operator can correct the clock.
    clock.aheadMs = 400 * DAY_MS;
    await until(() => said.length > 0);
    expect(said).toEqual([
      expect.stringMatching(/^the clock is 397 days ahead .* lifecycle expiration is paused until /),
    ]);
    await put('changes again');
    await walked();
    expect(await versionsIn(store)).toEqual({ ...after, 'changes again': 'o' });
    clock.aheadMs += 1.1 * DAY_MS;
    await until(async () => (await versionsIn(store))['kept'] === 'do');
    await store.healing.close();
  });
});

const versioning = Buffer.from('<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>');

/** Each key with a letter for each version, newest first: object or delete marker. */
async function versionsIn(store: Store): Promise<Record<string, string>> {
  const { versions } = await store.listVersions(BUCKET, { prefix: '', delimiter: '', after: '', limit: 1000 });
  const found: Record<string, string> = {};
  for (const { key, kind } of versions) found[key] = (found[key] ?? '') + kind[0];
  return found;
}
