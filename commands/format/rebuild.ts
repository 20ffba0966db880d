import { Flags } from '@oclif/core';
import {
  candidateText,
  applyRebuild,
  layoutArguments,
  prepareRebuild,
  type DriveSlot,
  type RebuildPlan,
  type SlotCandidate,
} from '../../src/cli/offline/index.js';
import { AdminCommand, argument, ask, formatFlags, sourceAccess } from '../../src/cli/framework/index.js';
import { rebuildObject, rebuildText } from '../../src/cli/views/index.js';

export default class FormatRebuild extends AdminCommand<typeof FormatRebuild> {
  static override summary = "Rebuild a drive's missing format.json from its peers.";
  static override description =
    "Derives the drive's identity from its peers, shows the plan, prompts for confirmation and restores " +
    '.minio.sys/format.json. An existing file is backed up as format.json.mts-TIME in the same directory. If ' +
    'more than one identity is possible, the command prompts you to choose; without a terminal, it lists the ' +
    'candidates and writes nothing.\n\n' +
    "Without DRIVE, the command finds this machine's empty drives in the layout of the peer. It creates no directory, " +
    'and asks for the drives if one is missing, has other contents or may not be mounted.\n\n' +
    "A peer (--from) is a HOST (tried on the port of this machine's service or 9000, then over SSH), an ALIAS, http://host:9000, user@host[:port]:/path " +
    "or a local directory. Over SSH, a host's drives are taken from MINIO_VOLUMES in /etc/default/minio, from " +
    'its systemd unit file or from --layout.\n' +
    'For a server without an alias, credentials are read from MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, or else from ' +
    "this machine's /etc/default/minio or /etc/default/mts. An SSH " +
    'password is read from MTS_SSH_PASSWORD. The SSH host key must be in known_hosts.\n\n' +
    'Procedure:\n' +
    '  1. Stop the local server, and mount the new drives at their old paths.\n' +
    '  2. Review the plan and confirm it: mts format rebuild --from 192.168.2.151\n' +
    '  3. Start the server, and follow the rebuild: mts admin heal\n\n' +
    'Exit status: 0 done or nothing to do, 1 refused (nothing is written) or failed, 130 interrupted.';
  static override args = {
    drive: argument("local directory of the drive to rebuild [default: this machine's empty drives]", 'optional list'),
  };
  static override flags = {
    from: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: "peer to read the deployment's format from",
    }),
    layout: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'drive arguments of the server [default: MINIO_VOLUMES, /etc/default/minio, the systemd unit file]',
    }),
    host: Flags.string({ description: "this machine's host name in the layout, if it cannot be detected" }),
    slot: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      description: 'POOL/SET/DRIVE position (numbered from 1), once per drive',
    }),
    yes: Flags.boolean({ char: 'y', description: 'skip the confirmation prompt' }),
    'dry-run': Flags.boolean({ description: 'show the plan without writing anything' }),
    ...formatFlags,
  };
  static override examples = [
    {
      description: 'Rebuild the drives of a replaced machine from another node.',
      command: '<%= config.bin %> format rebuild --from 192.168.2.151',
    },
    {
      description: 'Rebuild only the named drives.',
      command: '<%= config.bin %> format rebuild /minio-export1 /minio-export2 --from 192.168.2.151',
    },
    {
      description: 'Rebuild from the other drives of this machine.',
      command: '<%= config.bin %> format rebuild /mnt/drive3 --from /mnt/drive{1...4}',
    },
    {
      description: 'Use the layout to identify several lost drives.',
      command:
        "<%= config.bin %> format rebuild /export1 /export2 --from root@host1 --layout 'http://host{1...3}/export{1...2}'",
    },
    {
      description: 'Specify the position explicitly: pool 1, set 1, drive 4.',
      command: '<%= config.bin %> format rebuild /mnt/drive4 --from myminio --slot 1/1/4',
    },
  ];

  async run(): Promise<void> {
    const drives = await this.givenNonEmpty();
    const { from = [], slot = [], layout = [], host } = this.flags;
    const plan = await prepareRebuild({
      drives,
      from,
      slots: slot,
      layout: layoutArguments(layout),
      host,
      access: sourceAccess(this, this.flags),
      environment: process.env,
      choose: this.canPrompt && !this.flags.yes ? (path, candidates) => this.#choose(path, candidates) : undefined,
    });
    const unwritten = plan.drives.filter(({ isDone }) => !isDone);
    if (plan.drives.length === 0)
      return this.say(rebuildObject(plan, [], false), 'Nothing to do: all drives of this machine are formatted.');
    if (!this.flags.json) this.print(await rebuildText(plan, this.paint, this.terminal.columns));
    if (this.flags['dry-run'] || unwritten.length === 0) {
      this.say(
        rebuildObject(plan, [], false),
        unwritten.length === 0 ? 'Nothing to do.' : 'Nothing was written (--dry-run).',
      );
      return;
    }
    const confirmed = await this.confirm(plan, this.identityConfirmation(unwritten.length));
    const backups = await applyRebuild(confirmed, Date.now());
    this.say(rebuildObject(plan, backups, true), nextSteps(plan, backups));
  }

  #choose(path: string, candidates: readonly SlotCandidate[]): Promise<DriveSlot> {
    this.flushOutput();
    const choices = candidates.map((candidate) => ({ name: candidateText(candidate), value: candidate }));
    return ask(({ select }, context) => select({ message: `Select the position of ${path}:`, choices }, context));
  }
}

function nextSteps(
  plan: RebuildPlan,
  backups: readonly { readonly path: string; readonly backup: string | undefined }[],
): string {
  const kept = backups.flatMap(({ backup }) =>
    backup === undefined ? [] : [`Backup of the replaced file: ${backup}`],
  );
  const healing = plan.drives.every(({ hasTracker, isDone }) => hasTracker || isDone)
    ? 'Restart the server. The drive is marked for healing; monitor progress with `mts cluster status --watch`.'
    : 'Not every drive is marked for healing: the format is too old for that, or the set needs the data on these ' +
      'drives. Restart the server, then run `mts admin heal --recursive ALIAS` (or `mc admin heal -r`). Until ' +
      'then, such a drive is reported as healthy even if data is missing.';
  return [`Written: ${backups.map(({ path }) => path).join(', ')}.`, ...kept, healing].join('\n');
}
