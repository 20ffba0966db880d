/** The commands that write format.json refuse unclear arguments and drives, also with --yes, and write nothing. */
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

import { decodeFormatJson, encodeFormatJson } from '../../../src/shared/format/index.js';
import { runMts } from '../../support/clients/mts.js';
import { formatFile, treeOf } from '../../support/drives/rebuild-harness.js';
import { unpackFixture } from '../../support/fixtures/fixture.js';
import { temporaryFolder } from '../../support/folders.js';

const OTHER_ID = '00000000-0000-4000-8000-000000000001';

it('format rebuild and rescue format write no format.json if an argument is invalid, or a drive is unknown or a copy of another', async () => {
  using folder = temporaryFolder('format-refusals');
  const root = String(folder);
  const { drives } = unpackFixture('2025-xl4', root);
  const [lost = '', ...peers] = drives;
  const [copy, stranger, empty, spare] = ['copy', 'stranger', 'empty', 'spare'].map((name) => join(root, name)) as [
    string,
    string,
    string,
    string,
  ];
  cpSync(peers[0]!, copy, { recursive: true });
  for (const path of [join(stranger, '.minio.sys'), empty, spare]) mkdirSync(path, { recursive: true });
  const format = decodeFormatJson(readFileSync(formatFile(lost)));
  const sets = format.sets.map((set) => set.map((id) => (id === format.driveId ? OTHER_ID : id)));
  writeFileSync(formatFile(stranger), encodeFormatJson({ ...format, sets, driveId: OTHER_ID }));
  rmSync(formatFile(lost));
  const [rebuild, rescue, from] = ['format rebuild', 'rescue format', peers.flatMap((peer) => ['--from', peer])];
  const before = treeOf(root);

  for (const [refusal, command, ...words] of [
    ['no peer was specified', rebuild, lost],
    ['1 drives but 2 slots', rebuild, lost, ...from, '--slot', '1/1/1', '--slot', '1/1/2'],
    ['is not POOL/SET/DRIVE', rebuild, lost, ...from, '--slot', '1'],
    ['which is unknown to its peers', rebuild, stranger, ...from],
    ['would both be assigned', rebuild, lost, spare, ...from],
    ['is not a valid deployment ID', rescue, ...drives, '--deployment-id', 'production'],
    ['already record deployment ID', rescue, ...drives, '--deployment-id', OTHER_ID],
    ['have the same position in the set', rescue, ...drives, copy],
    ['none of these drives could be identified', rescue, empty],
  ] as const) {
    const { code, stderr } = await runMts([...command.split(' '), ...words, '--yes'], {});
    expect.soft([code, stderr]).toEqual([1, expect.stringContaining(refusal)]);
  }
  expect(treeOf(root)).toBe(before);
});
