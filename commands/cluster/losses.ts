import { Flags } from '@oclif/core';
import { plural, shell, UsageError } from '../../src/shared/base/index.js';
import { isUnknownAdminCall, type Admin } from '../../src/shared/client/index.js';
import type { LostVersion } from '../../src/shared/health/index.js';
import { loadCluster } from '../../src/cli/operations/index.js';
import { AdminCommand, defaultAlias, EXIT, Failure, failWith, needsYes } from '../../src/cli/framework/index.js';
import { formatSize, printable } from '../../src/cli/views/index.js';

const NO_LIST =
  'MinIO keeps no list of lost versions. MinIO also deletes their remains when it heals, so what it ' +
  'has lost cannot be known. `mts rescue scan DRIVE...` finds what is incomplete on the drives now; compare with a ' +
  'backup for the rest.';

const DOCUMENTS_WARNING =
  'Entries below .minio.sys are users, policies or all settings of a bucket. Once acknowledged, they count as deleted: ' +
  'their Deny rules, versioning and encryption end. Stop clients first, then restore those that were not deleted on purpose.';

const REMAINS_HEADING =
  '\nProbably deleted, and not counted as lost. Restore one only if you know that it should exist; --acknowledge removes ' +
  'them from this list.';

const nameOf = ({ bucket, key }: LostVersion): string => `${bucket}/${key}`;
const isDocument = ({ bucket }: LostVersion): boolean => bucket === '.minio.sys';

export default class ClusterLosses extends AdminCommand<typeof ClusterLosses> {
  static override summary = 'List the object versions that are lost, to restore them or acknowledge their loss.';
  static override description =
    'A version is lost if too few drives have it for a read or a heal. It stays on the list, and the cluster is not ' +
    'healthy, until you restore it or acknowledge its loss.\n\n' +
    'Remains of versions that MinIO has probably deleted are shown apart. They affect neither --keys nor the exit code.\n\n' +
    '--keys prints only the keys whose current version is lost, so that a restore replaces nothing newer. They are ' +
    'relative to the bucket if you name one.\n\n' +
    'Exits with 1 if the command fails or, without --keys and --acknowledge, if a version is lost.';
  static override args = { target: defaultAlias(['keys', 'keys0'], 'ALIAS[/BUCKET[/KEY or FOLDER]]') };
  static override flags = {
    keys: Flags.boolean({
      exclusive: ['keys0', 'acknowledge'],
      description: 'print the keys to restore, as input for --files-from',
    }),
    keys0: Flags.boolean({ exclusive: ['acknowledge'], description: 'like --keys, as input for --files-from0' }),
    acknowledge: Flags.boolean({ description: 'accept the loss of the listed versions, and take them off the list' }),
    yes: Flags.boolean({ char: 'y', dependsOn: ['acknowledge'], description: 'skip the confirmation prompt' }),
  };
  static override examples = [
    { description: 'List the lost versions.', command: '<%= config.bin %> cluster losses local' },
    {
      description: 'Restore the lost keys of a bucket from a backup.',
      command:
        '<%= config.bin %> cluster losses --keys local/photos | <%= config.bin %> cp -r --preserve --files-from - backup/photos/ local/photos/',
    },
    {
      description: 'Accept the losses in a bucket.',
      command: '<%= config.bin %> cluster losses --acknowledge local/cache',
    },
  ];

  async run(): Promise<void> {
    const [text = ''] = await this.given();
    const { admin, alias, path } = await this.target(text);
    const { keys, keys0, acknowledge, json } = this.flags;
    if (json && (keys || keys0)) throw new UsageError('--keys cannot be combined with --json.');
    const { lossesAt, readLosses } = await loadCluster();
    const read = (kind: 'lost' | 'deleted'): Promise<LostVersion[]> =>
      readLosses(admin, kind).catch((error: unknown) => {
        throw new Failure('Unable to list the lost versions.', isUnknownAdminCall(error) ? new Error(NO_LIST) : error);
      });
    const all = await read('lost');
    const lost = lossesAt(path, all);
    if (keys || keys0) return this.#printKeys(lost, path === '' ? nameOf : ({ key }) => key);
    const remains = lossesAt(path, await read('deleted'));
    await this.#printVersions(lost);
    if (lost.length === 0) {
      const elsewhere = all.length === 0 ? '' : ` in \`${text}\`; ${all.length} elsewhere`;
      if (!json) this.print(`No lost versions are known${elsewhere}.`);
    }
    if (remains.length > 0 && !json) this.print(REMAINS_HEADING);
    await this.#printVersions(remains);
    if (acknowledge && lost.length + remains.length > 0) await this.#acknowledge(admin, [...lost, ...remains]);
    else if (lost.length > 0) {
      if (!json) this.print(adviceOn(lost, alias, text));
      process.exitCode = EXIT.failed;
    }
  }

  async #printVersions(versions: readonly LostVersion[]): Promise<void> {
    for (const version of versions) {
      this.say({ status: 'success', ...version }, lineOf(version));
      await this.outputReady();
    }
  }

  #printKeys(lost: readonly LostVersion[], relativeName: (version: LostVersion) => string): void {
    const names = new Set<string>();
    for (const version of lost) {
      if (isDocument(version) || version.isDeleteMarker || version.isCurrent === false) continue;
      const omit = (reason: string): void => this.itemFailed(`Omitted \`${nameOf(version)}\`.`, new Error(reason));
      if (version.isCurrent === undefined)
        omit('It may have a newer version. Retry when the drives are online and have free space.');
      else if (this.flags.keys && /[\r\n]|\s$/.test(version.key))
        omit('Its name cannot be written as a line. Use --keys0 and --files-from0.');
      else names.add(relativeName(version));
    }
    for (const name of names) {
      // Prefix `./` to a name that starts with a space, `#` or `;`, which --files-from would trim or skip.
      const line = (this.terminal.isTty ? printable(name) : name).replace(/^(?=[\s#;])/, './');
      process.stdout.write(this.flags.keys0 ? `${name}\0` : `${line}\n`);
    }
  }

  async #acknowledge(admin: Admin, lost: readonly LostVersion[]): Promise<void> {
    if (lost.some(isDocument) && !this.flags.json) this.print(DOCUMENTS_WARNING);
    const confirmed = await this.confirm(lost, {
      question: `Accept the loss of ${plural(lost.length, 'version')}? Remains without a quorum go to the quarantine.`,
      declined: 'Nothing was acknowledged.',
      unasked: needsYes('Nothing was acknowledged.'),
    });
    const acknowledged = await admin.acknowledgeLosses(confirmed).catch(failWith('Unable to acknowledge all losses.'));
    this.say({ status: 'success', acknowledged }, `Acknowledged the loss of ${plural(acknowledged, 'version')}.`);
  }
}

function lineOf(version: LostVersion): string {
  const { versionId, isDeleteMarker, isCurrent, size, reason } = version;
  const details = [
    ...(versionId === '' || versionId === 'null' ? [] : [versionId]),
    ...(isCurrent === false ? ['noncurrent'] : []),
    versionId === '' ? 'all versions' : isDeleteMarker ? 'delete marker' : formatSize(size),
  ];
  return printable(`${nameOf(version)} (${details.join(', ')}): ${reason}`);
}

function adviceOn(lost: readonly LostVersion[], alias: string, target: string): string {
  const restorable = lost.filter(
    (version) => !isDocument(version) && !version.isDeleteMarker && version.isCurrent !== false,
  );
  const restores = [...new Set(restorable.map(({ bucket }) => bucket))].map((bucket) => {
    const path = `${alias}/${bucket}/`;
    return shell`  mts cluster losses --keys ${path} | mts cp -r --preserve --files-from - ${`BACKUP/${bucket}/`} ${path}`;
  });
  return [
    `\n${plural(lost.length, 'version')} lost. Pause backups by other tools that mirror deletions, or they remove their copies too.`,
    'If you have replaced a disk and kept the old one, mount the old one again, and heal from it:',
    shell`  mts admin heal -r --scan deep ${target}`,
    ...(restores.length === 0 ? [] : ['Restore the current versions from a backup:', ...restores]),
    ...(lost.some(({ isDeleteMarker }) => isDeleteMarker)
      ? ['Delete the objects again whose delete markers are lost.']
      : []),
    ...(lost.some(isDocument) ? [DOCUMENTS_WARNING] : []),
    'Accept the loss of what cannot be restored:',
    shell`  mts cluster losses --acknowledge ${target}`,
  ].join('\n');
}
