/**
 * The `inspect-data` response: a format byte with the value 1, a key, and a zip archive encrypted with that key. mts
 * adds a manifest to the archive, which maps its files to drives.
 */
import { openChunks, readZip } from '../../encoding/index.js';
import type { InspectedFile } from './types.js';

const KEY_SIZE = 32;

/** Throws if the response has another format, is encrypted for another recipient, or is corrupted. */
export async function readInspectResponse(answer: Uint8Array): Promise<readonly InspectedFile[]> {
  if (answer[0] === 2) throw new Error("the server encrypted its response with a support service's public key");
  if (answer[0] !== 1 || answer.length < 1 + KEY_SIZE)
    throw new Error("the server's response is not an archive of drive files");
  const entries = await readZip(openChunks(answer.subarray(1, 1 + KEY_SIZE), answer.subarray(1 + KEY_SIZE)));
  const manifest = entries.find(({ name }) => name === 'manifest.json');
  if (manifest === undefined)
    return entries
      .filter(({ name }) => /\/(format\.json|xl\.meta)$/.test(name))
      .map(({ name, bytes }) => ({ drive: name, bytes }));
  const { files } = JSON.parse(Buffer.from(manifest.bytes).toString('utf8')) as {
    readonly files: readonly { readonly drive: string; readonly name: string; readonly error?: string }[];
  };
  return files.map(({ drive, name, error }) => ({
    drive,
    bytes: entries.find((entry) => entry.name === name)?.bytes,
    ...(error !== undefined && { error }),
  }));
}
