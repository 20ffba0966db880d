/** Contract: an edit changes only what it names. `beside-minio/edits.test.ts` runs the same rows against MinIO. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { EDIT_GROUPS, READING_VERBS, WITHOUT_ROW } from '../support/contracts/edit-rows.js';
import { expectNarrowEdits } from '../support/contracts/edits.js';
import { AccessServer } from '../support/servers/access-fixture.js';

it('every command is either covered by an edit test or listed with the reason why it edits nothing', () => {
  const lines = Object.values(EDIT_GROUPS).flatMap(({ rows }) => rows.map(([line]) => line.replaceAll(' ', ':')));
  const excused = Object.values(WITHOUT_ROW).flatMap((names) => names.split(/\s+/));
  const missing = readdirSync(join(import.meta.dirname, '../../commands'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => file.replace(/[/\\]/g, ':').replace(/(?::index)?\.ts$/, ''))
    .filter((id) => !READING_VERBS.test(id) && !lines.some((line) => line.startsWith(`${id}:`)))
    .filter((id) => !excused.includes(id) && !excused.includes(id.replace(/[^:]+$/, '*')));
  expect(missing).toEqual([]);
});

it.each(Object.entries(EDIT_GROUPS))(
  'edits of %s keep the other fields',
  { tags: ['system'], timeout: 300_000 },
  (_, group) => expectNarrowEdits(group, 'mts', (environment) => AccessServer.start(environment)),
);
