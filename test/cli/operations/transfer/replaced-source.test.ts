/** Contract: on every copy route, each request for data is conditional on the source's ETag, so no copy mixes objects. */
import { hash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';

import { PUT_SIZE_MAX } from '../../../../src/shared/base/index.js';
import { compositeEtag, isS3Error, type S3 } from '../../../../src/shared/client/index.js';
import { Backup } from '../../../../src/cli/operations/mirror/backup.js';
import { currentState } from '../../../../src/cli/operations/transfer/source/object-state.js';
import { copyToStream } from '../../../../src/cli/operations/transfer/streams.js';
import { copy } from '../../../support/clients/copy.js';
import type { MemoryS3 } from '../../../support/doubles/memory-s3.js';
import { sourcesMatching } from '../../../support/source-search.js';
import { LARGE, RANGES } from './scene-copies.js';
import { Scene } from './scene.js';

const SMALL = 10;
const TWO_PARTS = 5 * 2 ** 20 + 1;
const HUGE = PUT_SIZE_MAX + 1;
const HUGE_PARTS = 11;

/** Copies `x/b/k`. */
type Command = (scene: Scene, target: string) => Promise<unknown>;

const listed =
  (isMove: boolean): Command =>
  async (scene, target) => {
    const context = scene.context(RANGES);
    const planned = await currentState(scene.x.at('b/k'), context.signal);
    return copy(scene.at('x/b/k'), scene.at(target), context, { planned, isMove });
  };
const backup =
  (how: 'copy' | 'move'): Command =>
  (scene) =>
    new Backup(scene.at('x/b'), scene.at('x/b/kept'), scene.context(RANGES), undefined, () => {}).keep('k', how);

const COMMANDS = {
  cp: listed(false),
  mv: listed(true),
  'backup before an overwrite': backup('copy'),
  'backup before a removal': backup('move'),
  'cat --offset': (scene, target) => {
    const append = (chunk: Uint8Array) => Promise.resolve(writeFileSync(scene.path(target), chunk, { flag: 'a' }));
    return copyToStream(scene.at('x/b/k'), { offset: 0 }, append, scene.context());
  },
} satisfies Record<string, Command>;

type Route = [command: keyof typeof COMMANDS, sizeBytes: number, target: string, request: string, count: number];

const ROUTES: Route[] = [
  ...(['cp', 'mv'] as const).flatMap((command): Route[] => [
    [command, SMALL, 'file', 'GetObject', 1],
    [command, LARGE.length, 'file', 'GetObject', 3],
    [command, SMALL, 'y/b/copy', 'GetObject', 1],
    [command, LARGE.length, 'y/b/copy', 'GetObject', 1],
  ]),
  ...(['cp', 'mv', 'backup before an overwrite', 'backup before a removal'] as const).flatMap((command): Route[] => [
    [command, SMALL, 'x/b/kept/k', 'CopyObject', 1],
    [command, HUGE, 'x/b/kept/k', 'UploadPartCopy', HUGE_PARTS],
  ]),
  ['cp', TWO_PARTS, 'y/b/copy', 'GetObject', 2],
  ['cp', SMALL, 'x/b/k', 'CopyObject', 1],
  ['cp', HUGE, 'x/b/k', 'UploadPartCopy', HUGE_PARTS],
  ['cat --offset', LARGE.length, 'file', 'GetObject', 1],
];

/** A copy between servers reads a multipart object part by part, and any other in one request. */
function writeSource(s3: MemoryS3, text: string): void {
  const etag = compositeEtag([text.slice(0, -1), text.slice(-1)].map((part) => hash('md5', part)));
  s3.set('b/k', text, text.length === TWO_PARTS ? { etag, parts: [TWO_PARTS - 1, 1] } : {});
}

/** Makes the server report each object as huge. One stored byte stands for each of its parts. */
function simulateHugeObjects(s3: MemoryS3): S3['uploadPartCopy'] {
  const { head } = s3;
  vi.spyOn(s3, 'head').mockImplementation(async (...call) => ({ ...(await head(...call)), sizeBytes: HUGE }));
  return async (source, { bucket, key, uploadId, partNumber }, options) => {
    const etag = options?.headers?.['x-amz-copy-source-if-match'];
    await head(source.bucket, source.key, { headers: etag === undefined ? {} : { 'if-match': etag } });
    const { data } = s3.objects.get(`${source.bucket}/${source.key}`)![0]!;
    return s3.uploadPart(bucket, key, uploadId, partNumber, data.subarray(partNumber - 1, partNumber));
  };
}

/** @param replacedAt the data request, counted from 1, before which the source's `a`s are replaced with `b`s */
async function runRoute([command, sizeBytes, target]: Route, replacedAt?: number) {
  const scene = new Scene();
  const { x } = scene;
  const length = sizeBytes === HUGE ? HUGE_PARTS : sizeBytes;
  const requests: string[] = [];
  const refused: number[] = [];
  const watched =
    <A extends unknown[], R>(name: string, send: (...call: A) => Promise<R>) =>
    (...call: A) => {
      const number = requests.push(name);
      if (number === replacedAt) writeSource(x, 'b'.repeat(length));
      return send(...call).catch((error: unknown) => {
        if (isS3Error(error, 'PreconditionFailed')) refused.push(number);
        throw error;
      });
    };
  writeSource(x, 'a'.repeat(length));
  x.get = watched('GetObject', x.get);
  x.copy = watched('CopyObject', x.copy);
  if (sizeBytes === HUGE) Object.assign(x, { uploadPartCopy: watched('UploadPartCopy', simulateHugeObjects(x)) });
  await COMMANDS[command](scene, target);
  const server = target.startsWith('x/') ? x : scene.y;
  const data = target === 'file' ? readFileSync(scene.path(target)) : server.objects.get(target.slice(2))![0]!.data;
  expect([data.length, server.uploads.size]).toEqual([length, 0]);
  return { requests, firstRefused: refused[0], letters: ['a', 'b'].filter((letter) => data.includes(letter)) };
}

it.each(ROUTES)(
  'a copy starts again if its source is replaced before any of its data requests: %s of %i bytes to %s, by %s',
  async (...route) => {
    const [, , , request, count] = route;
    expect(await runRoute(route)).toEqual({ requests: Array<string>(count).fill(request), letters: ['a'] });
    for (let number = 1; number <= count; number++)
      expect(await runRoute(route, number)).toMatchObject({ firstRefused: number, letters: ['b'] });
  },
);

it('the list of modules that start a copy is unchanged, so this file tests every route', () => {
  expect(sourcesMatching('src/cli', /s3\.(?:copy|uploadPartCopy)\(|(?<!function )\b(?:copyItem|transfer)\(/)).toEqual([
    'operations/mirror/backup.ts',
    'operations/mirror/same-properties.ts',
    'operations/mirror/versions.ts',
    'operations/transfer/copy-item.ts',
    'operations/transfer/run.ts',
    'operations/transfer/sink/server-copy.ts',
    'operations/transfer/streams.ts',
    'operations/transfer/to-file.ts',
    'operations/transfer/to-object.ts',
  ]);
});
