/** The contract of the targets that keep one row per object (format `namespace`), tested with their real services. */
import { describe, expect, it } from 'vitest';

import type { EventRecord } from '../../../src/server/events/index.js';
import { change, openTargets, type EventService } from './event-target.js';

/** What such a target keeps, by `bucket/key`. */
export type NamespaceRows = ReadonlyMap<string, readonly EventRecord[]>;

/** Publishes the events, and resolves when the target has received all of them. */
export async function publishAll(
  kind: string,
  settings: EventService['settings'],
  records: readonly EventRecord[],
): Promise<void> {
  const targets = await openTargets(kind, settings);
  try {
    await Promise.all(records.map((record) => targets.publish(targets.names, record)));
    await expect
      .poll(() => targets.states().get(targets.names[0] ?? ''), { timeout: 20_000 })
      .toMatchObject({ fault: undefined, waiting: 0 });
  } finally {
    await targets.close();
  }
}

const ODD_NAMES = [
  `it's "quoted" \`so\``,
  String.raw`back\slash\' OR 1=1; --`,
  '{"$ne": null} ?, $1, :name',
  'line\nbreak\ttab',
  'pile \u{1F4A9}',
  '\u00E9',
  'e\u0301',
  'E',
  'CASE',
  'case',
  'trailing ',
  'trailing',
  '字'.repeat(341) + 'x',
];

/**
 * @param settings with format `namespace`, and a table, key or index that is not there yet
 */
export function describeNamespaceFormat(
  kind: string,
  settings: () => EventService['settings'],
  kept: () => Promise<NamespaceRows>,
): void {
  describe(`the namespace format of ${kind}`, () => {
    it('stores the latest event of each object, and no deleted objects', async () => {
      await publishAll(kind, settings(), [
        change('replaced', 1),
        change('replaced', 2),
        { ...change('replaced', 3), eventName: 's3:ObjectRemoved:NoOP' },
        change('removed', 1),
        { ...change('removed', 2), eventName: 's3:ObjectRemoved:Delete' },
        { ...change('never there', 1), eventName: 's3:ObjectRemoved:Delete' },
        { ...change('never there', 2), eventName: 's3:ObjectRemoved:NoOP' },
        change('expired', 1),
        { ...change('expired', 2), eventName: 's3:ObjectRemoved:DeleteAllVersions' },
        change('hidden', 1),
        { ...change('hidden', 2), eventName: 's3:ObjectRemoved:DeleteMarkerCreated' },
      ]);
      const names = [...(await kept())].map(([path, records]) => [
        path,
        ...records.map(({ eventName, s3 }) => `${eventName} ${s3.object.sequencer}`),
      ]);
      expect(names.sort()).toEqual([
        ['photos/hidden', 's3:ObjectRemoved:DeleteMarkerCreated 2'],
        ['photos/replaced', 's3:ObjectCreated:Put 2'],
      ]);
    });

    it('stores arbitrary object names unchanged', async () => {
      await publishAll(
        kind,
        settings(),
        ODD_NAMES.map((name, index) => change(name, index)),
      );
      const all = await kept();
      for (const [index, name] of ODD_NAMES.entries())
        expect(all.get(`photos/${name}`)?.[0]?.s3.object.sequencer, name).toBe(index.toString(16).toUpperCase());
      await publishAll(
        kind,
        settings(),
        ODD_NAMES.map((name) => ({ ...change(name, 99), eventName: 's3:ObjectRemoved:Delete' as const })),
      );
      expect([...(await kept()).keys()].sort()).toEqual(['photos/hidden', 'photos/replaced']);
    });
  });
}
