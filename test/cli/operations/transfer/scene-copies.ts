/** Runs single copies in a `Scene` (see scene.ts), and lets a test change the responses of its servers. */
import { randomBytes } from 'node:crypto';
import { lstatSync, readdirSync } from 'node:fs';
import { vi } from 'vitest';

import { applyAttributes, storedAttributes } from '../../../../src/cli/operations/transfer/file-attributes.js';
import { ConnectionError, type ObjectBody } from '../../../../src/shared/client/index.js';
import type { TransferContext } from '../../../../src/cli/operations/transfer/context.js';
import { responseBody, type MemoryS3 } from '../../../support/doubles/memory-s3.js';
import { copy } from '../../../support/clients/copy.js';
import type { Scene } from './scene.js';

export const PART = 100_000;
/** Three parts, too large to be moved in memory. */
export const LARGE = randomBytes(1.25 * PART).toString('hex');
export const RANGES = { partSizeBytes: PART, partParallel: 1 };
export const RESET = new ConnectionError('reset', 'ECONNRESET', undefined);

type Choices = Parameters<typeof copy>[3];
/** Resolves to `copied`, `skipped` or the error's message. */
export const run = (
  scene: Scene,
  from: string,
  to: string,
  choices: Choices = {},
  context: Partial<TransferContext> = {},
): Promise<string> =>
  copy(scene.at(from), scene.at(to), scene.context(context), choices).then(
    (evidence) => (evidence ? 'copied' : 'skipped'),
    (error: Error) => scene.short(error.message),
  );
export const stateOf = (scene: Scene): string => scene.state.replaceAll(LARGE, 'LARGE');
export const sessionsOf = ({ config }: Scene): string[] =>
  readdirSync(config, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.jsonl'));

/** Changes the responses to GET; `count` starts at 1. */
export function alterGets(
  s3: MemoryS3,
  change: (answer: ObjectBody, count: number) => Partial<ObjectBody> | false | void,
) {
  const { get } = s3;
  let count = 0;
  return vi.spyOn(s3, 'get').mockImplementation(async (...call) => {
    const answer = await get(...call);
    const changed = { ...answer, ...(change(answer, ++count) || {}) };
    s3.bodies.delete(answer.body);
    s3.bodies.add(changed.body);
    return changed;
  });
}

export const bodyOf = (...chunks: (string | Error)[]): Pick<ObjectBody, 'body'> => ({
  body: responseBody(
    (async function* () {
      for (const chunk of chunks) {
        await new Promise(setImmediate);
        if (chunk instanceof Error) throw chunk;
        yield Buffer.from(chunk);
      }
    })(),
  ),
});

/** Applies attributes in mc's form to a file. */
export const applyFileAttributes = (path: string, text: string): Promise<string[]> =>
  applyAttributes(path, lstatSync(path, { bigint: true }), storedAttributes({ 'x-amz-meta-mc-attrs': text })!);
