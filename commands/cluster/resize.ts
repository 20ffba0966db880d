import { setTimeout as sleep } from 'node:timers/promises';
import { Flags } from '@oclif/core';
import { monotonicMs, sanitize, UsageError } from '../../src/shared/base/index.js';
import type { PoolsClient } from '../../src/shared/client/index.js';
import type { ResizeStatus } from '../../src/shared/health/index.js';
import { loadCluster } from '../../src/cli/operations/index.js';
import {
  AdminCommand,
  argument,
  EXIT_HELP,
  Failure,
  failWith,
  poolJob,
  poolsClient,
} from '../../src/cli/framework/index.js';
import { loadPoolsView } from '../../src/cli/views/index.js';

const POLL_MS = 1000;
const PROGRESS_MS = 10_000;

export default class ClusterResize extends AdminCommand<typeof ClusterResize> {
  static override summary = 'Resize a deployment: move it to more, fewer or other drives and nodes.';
  static override description =
    'Shows the capacity and the tolerated failures of both layouts, whether the data fits, and the next step with the ' +
    'arguments for each node. Nothing changes without --start. With --start --wait, the command stays until the end: it ' +
    'asks for each restart, starts the move and shows its progress, and continues if it is run again. A resize takes two ' +
    'restarts of all nodes, and MinIO cannot open the drives in between. Until the second restart, naming the previous ' +
    `drives reverses it. The command fails if the plan is refused or the move has failed.\n\n${EXIT_HELP}`;
  static override args = {
    target: argument('ALIAS'),
    drives: argument('the new drives, as for mts server: absolute paths or URLs', 'list'),
  };
  static override flags = {
    start: Flags.boolean({
      description: 'reserve the new drives; once the server has both layouts, start or resume the move',
    }),
    wait: Flags.boolean({ description: 'with --start: take every step, and wait for both restarts and for the move' }),
    'allow-lower-tolerance': Flags.boolean({
      description: 'accept a layout that tolerates fewer failed drives or nodes',
    }),
  };
  static override examples = [
    {
      description: 'Show the plan for a move to four drives, or its progress.',
      command: "<%= config.bin %> cluster resize local '/mnt/disk{1...4}/new'",
    },
    {
      description: 'Move to four nodes.',
      command: "<%= config.bin %> cluster resize --start --wait local 'http://node{1...4}:9000/mnt/disk1/new'",
    },
  ];

  async run(): Promise<void> {
    const [alias = '', ...drives] = await this.given();
    const options = { starts: this.flags.start, allowsLowerTolerance: this.flags['allow-lower-tolerance'] };
    if (this.flags.wait && !options.starts)
      throw new UsageError('--wait requires --start.', 'Add --start, or omit --wait to see the plan or the progress.');
    const failure = `Unable to ${this.flags.wait ? 'continue' : options.starts ? 'start' : 'plan'} the resize.`;
    const client = await poolsClient(this, alias);
    const { resize, previous } = this.flags.wait
      ? await this.#follow(client, alias, drives).catch(failWith(failure))
      : { resize: await client.resize(drives, options).catch(failWith(failure)), previous: undefined };
    const { doneText, resizeText } = await loadPoolsView();
    if (resize.stage === 'done') {
      if (previous === 'planned' && resize.oldDrives === undefined)
        throw new Failure(
          'The server was started with only the new drives before any data had moved, so it is a new deployment. The old ' +
            'drives are unchanged. Copy out what clients have uploaded since, and see docs/guides/resize.md.',
        );
      return this.say({ status: 'success', ...resize }, doneText(resize));
    }
    const job = await poolJob(this, alias, resize.jobId);
    this.say({ status: 'success', ...resize, job }, await resizeText(resize, job, { ...options, alias, drives }));
    if (resize.problems.length > 0) throw new Failure(`The plan is refused. ${resize.problems.join('. ')}.`);
    if (resize.stage === 'failed' || this.flags.wait) throw new Failure('The move has stopped before its end.');
  }

  /**
   * Prints each stage of the resize as it begins. Returns the final status, which the caller prints, and the stage that
   * came before it.
   */
  async #follow(
    client: PoolsClient,
    alias: string,
    drives: readonly string[],
  ): Promise<{ readonly resize: ResizeStatus; readonly previous: ResizeStatus['stage'] | undefined }> {
    const { progressText, resizeText, waitingText } = await loadPoolsView();
    const options = { alias, drives, allowsLowerTolerance: this.flags['allow-lower-tolerance'] };
    const { followResize } = await loadCluster();
    const said = new Set<string>();
    const isNew = (text: string): boolean => !said.has(text) && Boolean(said.add(text));
    let previous: ResizeStatus['stage'] | undefined;
    let progressMs = -Infinity;
    const pause = (): Promise<void> => sleep(POLL_MS, undefined, { signal: this.signal });
    for await (const event of followResize(client, { ...options, pause })) {
      if (event.kind === 'waiting') {
        const message = `Waiting for the server: ${event.reason}`;
        if (isNew(message)) this.note({ type: 'info', message }, message);
        continue;
      }
      const resize = event.status;
      if (event.isLast || resize.stage === 'done') return { resize, previous };
      const isNextStage = resize.stage !== previous;
      if (isNextStage) {
        said.clear();
        const text =
          previous === undefined
            ? await resizeText(resize, undefined, { ...options, starts: true, waits: true })
            : `\n${waitingText(resize, options)}`;
        this.say({ status: 'success', ...resize }, text);
      }
      for (const warning of resize.warnings)
        if (isNew(warning) && previous !== undefined)
          this.note({ type: 'warning', message: warning }, `Warning: ${sanitize(warning)}.`);
      previous = resize.stage;
      if (resize.stage === 'moving' && monotonicMs() - progressMs >= PROGRESS_MS) {
        // Ignore a failure: if the server has stopped, the next poll of followResize() reports that.
        const job = await poolJob(this, alias, resize.jobId).catch(() => undefined);
        if (job !== undefined) this.say({ status: 'success', ...resize, job }, progressText(job));
        progressMs = monotonicMs();
      }
      this.flushOutput();
    }
    throw new Error('assertion failed: the last event has a status');
  }
}
