import { Flags } from '@oclif/core';
import { sanitize, UsageError } from '../src/shared/base/index.js';
import { DOCTOR_USER_AGENT } from '../src/shared/client/index.js';
import { CHECKS, loadExamine, loadMigration, type Finding, type FeatureUse } from '../src/cli/doctor/index.js';
import { AdminCommand, defaultAlias, Failure } from '../src/cli/framework/index.js';
import { loadDoctorView } from '../src/cli/views/index.js';

/** The exit codes of monitoring plugins, such as those of Nagios. */
const EXIT = { ok: 0, warning: 1, critical: 2, unknown: 3 } as const;
/** The default time limit of the checks. With the start-up of the process, a run then stays below five seconds. */
const TIMEOUT_SECONDS = 4;

export default class Doctor extends AdminCommand<typeof Doctor> {
  static override summary = 'Diagnose a cluster, or check whether a MinIO deployment can migrate to mts.';
  static override description =
    'Works with mts and MinIO servers and changes nothing. Each finding has a severity and a command that fixes it. ' +
    'With --quiet, a healthy cluster prints nothing, which suits cron. The kms check tries to decrypt all ' +
    'identities and settings, but only a sample from the first 200 objects of each bucket.\n\n' +
    'With --migration, lists every feature and setting that a MinIO server or its drives use, and whether mts ' +
    'supports it.\n\n' +
    'Exit status: 0 no findings, 1 warnings or unsupported features, 2 critical findings or blockers, 3 a check could ' +
    'not run (unknown alias, server unreachable, access denied or invalid usage), 130 interrupted.';
  static override args = {
    target: defaultAlias(
      ['migration', 'ignore', 'timeout'],
      'ALIAS; with --migration also drive directories',
      'optional list',
    ),
  };
  static override flags = {
    migration: Flags.boolean({ description: 'list the features in use and whether mts supports them' }),
    ignore: Flags.option({ options: CHECKS, multiple: true })({
      multipleNonGreedy: true,
      delimiter: ',',
      helpValue: 'CHECK',
      description: `skip these checks: ${CHECKS.join(', ')}`,
    }),
    timeout: Flags.integer({
      description: `seconds to wait for the server [default: ${TIMEOUT_SECONDS}]`,
      min: 1,
      max: 3600,
    }),
  };
  static override examples = [
    { description: 'Diagnose a cluster.', command: '<%= config.bin %> doctor local' },
    {
      description: 'Run from cron, where public buckets are intended.',
      command: '<%= config.bin %> doctor --quiet --ignore public-buckets local',
    },
    { description: 'Check a running MinIO before a migration.', command: '<%= config.bin %> doctor --migration minio' },
    { description: 'Check its drives.', command: '<%= config.bin %> doctor --migration /mnt/drive{1...4}' },
  ];

  protected override readonly userAgent = DOCTOR_USER_AGENT;
  protected override readonly waitsInOutage = false;

  async run(): Promise<void> {
    const { migration, ignore, timeout } = this.flags;
    const targets = await this.given(1, migration ? Infinity : 1);
    if (migration && (ignore !== undefined || timeout !== undefined))
      throw new UsageError('--ignore and --timeout do not apply to --migration', 'remove them');
    const view = await loadDoctorView();
    if (migration) {
      const features = await this.#features(targets);
      const code = migrationExit(features);
      this.say({ status: 'success', features }, view.featuresText(features, this.paint));
      process.exitCode = code;
      return;
    }
    const findings = await this.#findings(targets[0] ?? '');
    const isSilent = findings.length === 0 && this.flags.quiet;
    this.say({ status: 'success', findings }, isSilent ? undefined : view.findingsText(findings, this.paint));
    process.exitCode = EXIT[findings[0]?.severity ?? 'ok'];
  }

  async #findings(target: string): Promise<Finding[]> {
    const [{ examine }, admin] = await Promise.all([loadExamine(), this.#server(target)]);
    const { ignore: ignored = [], timeout = TIMEOUT_SECONDS } = this.flags;
    return examine(admin, { ignored, timeoutMs: timeout * 1000, signal: this.signal }).catch((error: unknown) => {
      throw new Failure('Unable to examine the cluster.', error);
    });
  }

  async #features(targets: readonly string[]): Promise<FeatureUse[]> {
    const { assess, driveInventory, serverInventory } = await loadMigration();
    const [first = ''] = targets;
    const warn = (text: string): void => void process.stderr.write(`mts: <WARN> ${sanitize(text)}\n`);
    const inventory =
      targets.length === 1 && this.location(first).kind === 'remote'
        ? serverInventory(await this.#server(first), this.signal)
        : driveInventory(targets, process.env, { info: () => undefined, warn, error: warn }, this.signal);
    return assess(
      await inventory.catch((error: unknown) => {
        throw new Failure(
          `Unable to read \`${targets.join(' ')}\` as an alias or as the drives of a deployment.`,
          error,
        );
      }),
    );
  }

  async #server(target: string) {
    const { admin, alias, path } = await this.target(target);
    if (path !== '')
      throw new UsageError('doctor examines a whole deployment, not a bucket', `Run \`mts doctor ${alias}\``);
    return admin;
  }

  protected override async catch(error: Error): Promise<void> {
    await super.catch(error);
    process.exitCode = EXIT.unknown;
  }
}

function migrationExit(features: readonly FeatureUse[]): number {
  const has = (wanted: FeatureUse['support']): boolean => features.some(({ support }) => support === wanted);
  return has('blocking') ? EXIT.critical : has('unsupported') ? EXIT.warning : has('unknown') ? EXIT.unknown : EXIT.ok;
}
