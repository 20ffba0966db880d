import { once } from 'node:events';
import { Flags } from '@oclif/core';
import { UsageError } from '../../src/shared/base/index.js';
import { loadRescue } from '../../src/cli/offline/index.js';
import { standardOutput } from '../../src/shared/platform/index.js';
import {
  argument,
  EXIT_HELP,
  Failure,
  MtsCommand,
  rescueKeyFlags,
  rescueSource,
} from '../../src/cli/framework/index.js';

export default class RescueCat extends MtsCommand<typeof RescueCat> {
  static override summary = 'Recover an object from offline drives and write it to standard output.';
  static override description =
    'Writes the newest readable version. All data is verified against its bitrot checksums and, at the end, ' +
    'against the ETag; the command fails on a mismatch. Encrypted objects require MINIO_KMS_SECRET_KEY or ' +
    `MINIO_KMS_KES_* as set on the server, or --enc-c. The drives are not modified. ${EXIT_HELP}`;
  static override usage = 'rescue cat [FLAGS] DRIVE... BUCKET/KEY';
  static override args = {
    drive: argument('drive directories, followed by BUCKET/KEY', 'list'),
  };
  static override flags = {
    ...rescueKeyFlags,
    'version-id': Flags.string({
      aliases: ['vid'],
      description: 'version ID to read; null for the unversioned version',
    }),
  };
  static override examples = [
    { description: 'Print an object.', command: '<%= config.bin %> rescue cat /mnt/found{1...4} config/app.yaml' },
  ];

  async run(): Promise<void> {
    const words = await this.given(2);
    const { bucket, prefix: key } = rescueSource(words.at(-1) ?? '');
    if (bucket === undefined || key === '')
      throw new UsageError(`"${words.at(-1) ?? ''}" is not an object path`, 'specify BUCKET/KEY after the drives');
    const { clientRead, contentKeysFrom, findObject, openRescue, readChecked, describeTier } = await loadRescue();
    const keysFor = await contentKeysFrom(process.env, this.flags['enc-c']);
    const rescue = await openRescue(words.slice(0, -1));
    try {
      const read = await findObject(rescue, bucket, key, this.flags['version-id']);
      const obstacle = describeTier(read.version);
      if (obstacle !== undefined) throw new Error(`${bucket}/${key}: ${obstacle}`);
      const isFine = await readChecked(
        await clientRead(read, { bucket, key }, keysFor),
        (bytes) => this.#write(bytes),
        this.signal,
      );
      if (!isFine)
        throw new Error(
          `the data of ${bucket}/${key} is corrupted: it does not match its ETag, or cannot be decrypted or ` +
            'decompressed; `mts rescue cp` retries with other drives',
        );
    } catch (error) {
      throw new Failure(`Unable to read \`${bucket}/${key}\`.`, error);
    } finally {
      await rescue.close();
    }
  }

  async #write(bytes: Uint8Array): Promise<void> {
    // Copy the bytes: readChecked() may reuse its buffer while the write is still queued for a pipe.
    if (!standardOutput().write(Uint8Array.from(bytes))) await once(standardOutput(), 'drain');
  }
}
