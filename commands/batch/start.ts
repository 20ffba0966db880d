import { Flags } from '@oclif/core';
import { plural, sanitize } from '../../src/shared/base/index.js';
import type { BatchCalls } from '../../src/shared/client/index.js';
import { loadBatchFiles } from '../../src/cli/operations/index.js';
import { AdminCommand, argument, batchArguments, EXIT_HELP, failWith } from '../../src/cli/framework/index.js';
import { formatSize } from '../../src/cli/views/index.js';

export default class BatchStart extends AdminCommand<typeof BatchStart> {
  static override summary = 'Start a batch job from a YAML file.';
  static override description =
    'The job runs on the server with your permissions. `batch generate` prints templates, and `batch status` ' +
    `follows the job. ${EXIT_HELP}`;
  static override args = { target: batchArguments.target, file: argument('job definition; - for standard input') };
  static override flags = {
    'dry-run': Flags.boolean({ description: 'list the versions that an expire job would delete (mts servers only)' }),
  };
  static override examples = [
    { description: 'Preview an expire job.', command: '<%= config.bin %> batch start --dry-run local job.yaml' },
    { description: 'Start a job.', command: '<%= config.bin %> batch start local job.yaml' },
  ];

  async run(): Promise<void> {
    const [target = '', file = ''] = await this.given();
    const calls = await this.batch(target);
    const yaml = await (await loadBatchFiles()).readJobFile(file);
    if (this.flags['dry-run'])
      return this.#preview(calls, yaml).catch(failWith('Unable to complete the dry run. Nothing was deleted.'));
    const { id, type, user, started } = await calls.start(yaml).catch(failWith('Unable to start the job.'));
    this.say(
      { status: 'success', result: { id, type, user, started } },
      `Successfully started '${type}' job \`${id}\` on '${started}'`,
    );
  }

  async #preview(calls: BatchCalls, yaml: string): Promise<void> {
    const total = { versions: 0, bytes: 0, kept: 0 };
    for await (const { key, versionId, isDeleteMarker, bytes, reason } of calls.dryRun(yaml)) {
      const name = `${key} (${isDeleteMarker ? 'delete marker' : 'version'} ${versionId})`;
      this.say(
        { status: 'success', dryRun: true, key, versionId, isDeleteMarker, size: bytes, wouldDelete: !reason, reason },
        sanitize(reason === undefined ? `Would delete ${name}` : `Would fail on ${name}: ${reason}`),
      );
      total[reason === undefined ? 'versions' : 'kept']++;
      if (reason === undefined) total.bytes += bytes;
      await this.outputReady();
    }
    this.say(
      { status: 'success', dryRun: true, total },
      `Dry run: ${plural(total.versions, 'version')} (${formatSize(total.bytes)}) would be deleted, ${total.kept} would fail.`,
    );
  }
}
