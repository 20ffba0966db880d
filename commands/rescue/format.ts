import { Flags } from '@oclif/core';
import { loadRescue, type FormatPlan } from '../../src/cli/offline/index.js';
import { argument, MtsCommand } from '../../src/cli/framework/index.js';
import { renderTable } from '../../src/cli/views/index.js';

export default class RescueFormat extends MtsCommand<typeof RescueFormat> {
  static override summary = 'Recover missing format.json files from the object metadata on offline drives.';
  static override description =
    "Determines each drive's erasure set and position from its objects, shows the plan, prompts for confirmation " +
    'and writes .minio.sys/format.json so that a server can start.\n' +
    "If any drive still has its pool's drive table, that table is reused. Otherwise the deployment gets a new " +
    'table and, unless you specify --deployment-id, a new ID.\n' +
    'An existing file is backed up as format.json.mts-TIME in the same directory. Specify all surviving drives. ' +
    'Drives of a running server are refused, but a server on another machine is not detected.\n' +
    'This is the only rescue command that writes to the drives. Back them up first if possible; `mts rescue cp` ' +
    'recovers objects without writing to them.\n' +
    'Exit status: 0 done or nothing to do, 1 refused (nothing is written) or failed, 130 interrupted.';
  static override args = {
    drive: argument('drive directory; /data{1...4} expands to four drives', 'list'),
  };
  static override flags = {
    'deployment-id': Flags.string({
      description:
        'original deployment ID, if no drive records it; servers return it in the x-minio-deployment-id header',
    }),
    yes: Flags.boolean({ char: 'y', description: 'skip the confirmation prompt' }),
    'dry-run': Flags.boolean({ description: 'show the plan without writing anything' }),
  };
  static override examples = [
    { description: 'Preview the plan.', command: '<%= config.bin %> rescue format --dry-run /mnt/found{1...4}' },
    { description: 'Write the format.json files.', command: '<%= config.bin %> rescue format /mnt/found{1...4}' },
  ];

  async run(): Promise<void> {
    const { applyFormats, prepareFormats } = await loadRescue();
    const plan = await prepareFormats(await this.givenNonEmpty(), this.flags['deployment-id']);
    const unwritten = plan.drives.filter(({ isDone }) => !isDone);
    if (!this.flags.json) this.print(await this.#planText(plan));
    if (this.flags['dry-run'] || unwritten.length === 0) {
      return this.say(
        planObject(plan, [], false),
        unwritten.length === 0 ? 'Nothing to do.' : 'Nothing was written (--dry-run).',
      );
    }
    const confirmed = await this.confirm(plan, this.identityConfirmation(unwritten.length));
    const backups = await applyFormats(confirmed, Date.now());
    this.say(planObject(plan, backups, true), nextSteps(plan, backups));
  }

  async #planText({ drives, deploymentId, isNewDeployment, notes }: FormatPlan): Promise<string> {
    const rows = drives.map((drive) => [
      drive.path,
      `pool ${drive.pool + 1}, set ${drive.set + 1}, drive ${drive.slot + 1}`,
      drive.because,
      drive.isDone
        ? this.paint.good('none: identity is correct')
        : drive.replaces === undefined
          ? 'write format.json'
          : 'replace format.json, keep a backup',
    ]);
    const id =
      deploymentId === ''
        ? 'The deployment has no ID (format from before August 2018).'
        : `Deployment ${deploymentId}${isNewDeployment ? ' (new drive table)' : ''}.`;
    return [await renderTable(['Drive', 'New position', 'Evidence', 'Action'], rows), id, ...notes].join('\n');
  }
}

type Backups = readonly { readonly path: string; readonly backup: string | undefined }[];

function planObject(
  { deploymentId, isNewDeployment, pools, drives, notes }: FormatPlan,
  backups: Backups,
  isWritten: boolean,
): object {
  const shown = drives.map(({ path, pool, set, slot, driveId, because, isDone }) => ({
    path,
    pool,
    set,
    slot,
    driveId,
    because,
    isDone,
    backup: backups.find((one) => one.path === path)?.backup,
  }));
  return { status: 'success', isWritten, deploymentId, isNewDeployment, pools, drives: shown, notes };
}

function nextSteps({ pools }: FormatPlan, backups: Backups): string {
  const kept = backups.flatMap(({ backup }) =>
    backup === undefined ? [] : [`Backup of the replaced file: ${backup}`],
  );
  const [only] = pools;
  const sizes = new Set(pools.flatMap(({ sets }) => sets.map((drives) => drives.length)));
  // If a pool has several erasure sets, put their size into the suggested command. By default, the server might divide
  // the same number of drives into sets of another size.
  const server =
    sizes.size === 1 && pools.some(({ sets }) => sets.length > 1)
      ? `MINIO_ERASURE_SET_DRIVE_COUNT=${[...sizes].join()} mts server`
      : 'mts server';
  const start =
    only !== undefined && pools.length === 1
      ? `Start the server with the drives in this order${only.sets.flat().includes(undefined) ? ' (replace MISSING with an empty directory)' : ''}:\n  ${server} ${only.sets
          .flat()
          .map((path) => path ?? 'MISSING')
          .join(' ')}`
      : 'The drive paths of each pool must form a range. Mount the drives in the order shown and start the ' +
        'server, for example:\n' +
        `  ${server} ` +
        `${pools.map(({ sets }, i) => `/mnt/pool${i + 1}/drive{1...${sets.flat().length}}`).join(' ')}`;
  return [
    `Written: ${backups.map(({ path }) => path).join(', ')}.`,
    ...kept,
    start,
    'Then heal all data: mts admin heal --recursive --scan deep ALIAS',
  ].join('\n');
}
