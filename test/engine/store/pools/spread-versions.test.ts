/** Lifecycle rules treat the versions of a key as one history, whichever pools hold them. */
import { randomUUID } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';

import { scaled } from '../../../support/soak.js';
import { content } from '../../../support/drives/test-set.js';
import { ALL, BUCKET, TwoPools, put } from './two-pools.js';
import { until } from '../../../support/wait.js';

const LONG_AGO_NS = BigInt(Date.UTC(2020, 0, 1)) * 1_000_000n;

/** The version histories of twelve keys, each with its oldest version first. */
const histories = fc.array(
  fc.array(fc.record({ pool: fc.constantFrom(0, 1), isMarker: fc.boolean() }), { minLength: 2, maxLength: 5 }),
  { minLength: 12, maxLength: 12 },
);

it.each(Array.from({ length: scaled(1, 60) }, (_, index) => index + 1))(
  'lifecycle rules keep the current version and the newest noncurrent ones of a key that is spread over pools (seed %d)',
  async (seed) => {
    const [keys = []] = fc.sample(histories, { seed, numRuns: 1 });
    const retained = seed % 3;
    await using pools = new TwoPools([1, 1]);
    const { store } = pools;
    await store.makeBucket(BUCKET, { versioning: 'enabled' });
    const stores = [pools.only(0), pools.only(1)];
    const kept = await Promise.all(
      keys.map(async (history, index) => {
        const key = `key-${index}`;
        const written: string[] = [];
        for (const [age, { pool, isMarker }] of history.entries()) {
          const modTimeNs = LONG_AGO_NS + BigInt(age) * 1_000_000n;
          const { versionId } = isMarker
            ? await stores[pool]!.delete(BUCKET, key, { marker: { modTimeNs } })
            : await put(stores[pool]!, key, content(10), { origin: { modTimeNs, versionId: randomUUID() } });
          written.push(`${key} ${versionId}`);
        }
        return written.slice(-1 - retained);
      }),
    );
    for (const one of stores) await one.idle();
    const newer = retained === 0 ? '' : `<NewerNoncurrentVersions>${retained}</NewerNoncurrentVersions>`;
    const rule = `<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>${newer}</NoncurrentVersionExpiration>`;
    const xml = `<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>${rule}</Rule></LifecycleConfiguration>`;
    await store.updateBucket(BUCKET, new Map([['LifecycleConfigXML', Buffer.from(xml)]]));
    store.healing.start();
    await until(() => store.healing.scanner().cycle > 0).finally(() => store.healing.close());
    const { versions } = await store.listVersions(BUCKET, ALL);
    expect(versions.map(({ key, versionId }) => `${key} ${versionId}`).sort()).toEqual(kept.flat().sort());
  },
);
