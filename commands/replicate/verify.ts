import { Flags } from '@oclif/core';
import { plural, UsageError } from '../../src/shared/base/index.js';
import {
  isS3Error,
  loadVerify,
  type Difference,
  type SiteLine,
  type TargetLine,
  type Totals,
} from '../../src/shared/client/index.js';
import { loadUnlistedKeys } from '../../src/cli/doctor/index.js';
import type { RemoteLocation } from '../../src/cli/operations/index.js';
import { AdminCommand, argument, EXIT, Failure } from '../../src/cli/framework/index.js';

const WORDS = {
  missing: 'missing on the target',
  extra: 'only on the target',
  different: 'different',
  unreadable: 'unreadable',
} as const;

/**
 * The maximum number of harmless differences (those that lose nothing) shown for each bucket and reason. There can be
 * one for every old object, which would bury the differences that are losses.
 */
const HARMLESS_SHOWN_MAX = 3;

export default class ReplicateVerify extends AdminCommand<typeof ReplicateVerify> {
  static override summary = 'Compare a bucket with its replication targets, or two sites with each other.';
  static override description =
    'Compares the ID, time, size, ETag, metadata, tags, lock and encryption of every version, and every delete ' +
    'marker. Without TARGET, an mts server compares what its rules cover with each target. With two buckets, this ' +
    'command compares everything in them, on MinIO or mts. With two aliases, it compares all buckets, their settings ' +
    'and all identities, and succeeds only if nothing would be lost without the first site. Changes that are still ' +
    'in the backlog count as differences. Each difference has a reason and a remedy.\n\n' +
    'Without TARGET, it needs admin:ReplicationDiff, and admin:SetBucketTarget to repair. With --json, a ' +
    'difference has isLoss, reason and remedy, and a comparison of two sites ends with result.losses and ' +
    'result.notCompared.\n\n' +
    'Exit status: 0 no difference or only harmless ones, 1 a difference (also a repaired one) or a failure, ' +
    '130 interrupted.';
  static override args = {
    source: argument('ALIAS/BUCKET[/PREFIX], or the ALIAS of the old site'),
    target: argument(
      'ALIAS/BUCKET of the replica, required if the source is MinIO; or the ALIAS of the new site',
      'optional',
    ),
  };
  static override flags = {
    bytes: Flags.boolean({ description: 'also read and compare the content' }),
    repair: Flags.boolean({ description: 'send again what is missing or outdated on the target; never deletes' }),
    'dry-run': Flags.boolean({ description: 'with --repair, only show what would be sent', dependsOn: ['repair'] }),
    'remote-bucket': Flags.string({ description: 'compare only the target with this ARN' }),
  };
  static override examples = [
    { description: 'Compare a bucket with its targets.', command: '<%= config.bin %> replicate verify local/photos' },
    { description: 'Send again what is missing.', command: '<%= config.bin %> replicate verify --repair local/photos' },
    {
      description: 'Compare a MinIO bucket with its replica, including the content.',
      command: '<%= config.bin %> replicate verify --bytes old/photos new/photos',
    },
    {
      description: 'Check that the old site can be switched off.',
      command: '<%= config.bin %> replicate verify old new',
    },
  ];

  /** The number of harmless differences in the current bucket, by their reason. */
  readonly #harmless = new Map<string | undefined, number>();

  async run(): Promise<void> {
    const [source = '', target] = await this.given();
    if (target !== undefined && this.flags['remote-bucket'] !== undefined)
      throw new UsageError('--remote-bucket cannot be used with a second bucket or alias.');
    if (target !== undefined && [source, target].every((text) => this.server(text).bucket === ''))
      return this.#compareSites(this.server(source), this.server(target));
    const location = this.#bucket(source);
    const lines = target === undefined ? this.#onServer(location) : this.#between(location, this.#bucket(target));
    let isSame = true;
    try {
      for await (const line of lines) {
        isSame &&= 'totals' in line || ('isLoss' in line && !line.isLoss);
        if ('error' in line) this.itemFailed(`Unable to compare with ${line.target}.`, new Error(line.error));
        else this.#report(line, 'totals' in line ? summary(line.target, line.totals) : describe(line));
        await this.outputReady();
      }
    } catch (error) {
      if (error instanceof UsageError) throw error;
      if (target === undefined && isS3Error(error, 'XMinioAdminVersionMismatch', 'NotImplemented'))
        throw new UsageError(
          'This server cannot compare a bucket with its targets.',
          `Name the replica too: mts replicate verify ${source} ALIAS/BUCKET`,
        );
      throw new Failure('Unable to verify replication.', error);
    }
    if (!isSame) this.exit(EXIT.failed);
  }

  async #compareSites(old: RemoteLocation, next: RemoteLocation): Promise<void> {
    const { compareSites } = await (await loadVerify()).loadSiteComparison();
    const names = [old.s3.alias.name, next.s3.alias.name] as const;
    const { unlistedKeys: findUnlisted } = await loadUnlistedKeys();
    const options = { withBytes: this.flags.bytes, repair: this.#repair, signal: this.signal, findUnlisted };
    let isSafe = false;
    for await (const line of compareSites(old.s3, next.s3, options)) {
      isSafe = 'result' in line && line.result.losses === 0;
      this.#report(line, describeSiteLine(line, ...names));
      await this.outputReady();
    }
    if (!isSafe) this.exit(EXIT.failed);
  }

  #report(line: SiteLine | TargetLine, text: string): void {
    let shown: string | undefined = text;
    if ('totals' in line) {
      const omitted = [...this.#harmless.values()].reduce(
        (sum, count) => sum + Math.max(count - HARMLESS_SHOWN_MAX, 0),
        0,
      );
      this.#harmless.clear();
      if (omitted > 0) shown = `${text}; ${omitted} more that are not a loss, which --json lists`;
    } else if ('key' in line && line.isLoss === false) {
      const count = (this.#harmless.get(line.reason) ?? 0) + 1;
      this.#harmless.set(line.reason, count);
      if (count > HARMLESS_SHOWN_MAX) shown = undefined;
    }
    this.say({ status: 'success', ...line }, shown);
  }

  get #repair(): boolean | 'dry-run' {
    return this.flags['dry-run'] ? 'dry-run' : this.flags.repair;
  }

  #bucket(text: string): RemoteLocation {
    const location = this.server(text);
    if (location.bucket === '')
      throw new UsageError(`\`${text}\` names no bucket.`, 'Use ALIAS/BUCKET, or two aliases to compare two sites.');
    return location;
  }

  async *#onServer({ s3, bucket, key: prefix }: RemoteLocation): AsyncGenerator<TargetLine, void> {
    const { bytes: withBytes, 'remote-bucket': arn } = this.flags;
    const { verifyOnServer } = await loadVerify();
    yield* verifyOnServer(s3, bucket, { prefix, withBytes, repair: this.#repair, arn, signal: this.signal });
  }

  async *#between(source: RemoteLocation, target: RemoteLocation): AsyncGenerator<TargetLine, void> {
    const { bytes: withBytes } = this.flags;
    if (target.key !== '' && target.key !== source.key)
      throw new UsageError('A replica has the keys of its source: give the prefix only with the source.');
    const { compareBuckets, s3Repairs, s3Side } = await loadVerify();
    const { unlistedKeys: findUnlisted } = await loadUnlistedKeys();
    const options = { prefix: source.key, withBytes, signal: this.signal, findUnlisted };
    const sides = {
      source: s3Side(source.s3, source.bucket, options),
      target: s3Side(target.s3, target.bucket, options),
    };
    const planRepair = s3Repairs({ from: source, to: target, isJoined: false, signal: this.signal });
    for await (const line of compareBuckets({
      ...sides,
      withBytes,
      repair: this.#repair,
      planRepair,
      isMirrored: () => true,
    }))
      yield { ...line, arn: '', target: `${target.s3.alias.url}/${target.bucket}` };
  }
}

function describe(line: Difference): string {
  const { difference, key, versionId, isDeleteMarker } = line;
  return `${JSON.stringify(key)} (${isDeleteMarker ? 'delete marker' : 'version'} ${versionId}): ${WORDS[difference]}${details(line)}`;
}

function details({ fields, reason, remedy, isLoss, queued, repairable }: Partial<Difference>): string {
  const repair =
    (queued ?? repairable) === false
      ? 'cannot be repaired by sending it again'
      : queued
        ? 'queued'
        : repairable && 'would be sent again';
  return (
    (fields === undefined ? '' : ` (${fields.join(', ')})`) +
    (isLoss ? '' : '; not a loss') +
    (repair ? `; ${repair}` : '') +
    (reason === undefined ? '' : `\n  Reason: ${reason}`) +
    (remedy === undefined || !isLoss ? '' : `\n  Remedy: ${remedy}`)
  );
}

function summary(target: string, totals: Totals, oneSided = 'on one side only, as the rules allow'): string {
  const { versions, differences, outsideRules, sealed, unsearched } = totals;
  return (
    `${target}: ${plural(versions, 'version')} compared, ${plural(differences, 'difference')}` +
    (outsideRules === 0 ? '' : `; ${outsideRules} ${oneSided}`) +
    (sealed === 0 ? '' : `; ${plural(sealed, 'SSE-C object')} compared by time and size only`) +
    (unsearched === undefined
      ? ''
      : `; not searched for keys that MinIO does not list, which needs admin:InspectData (${unsearched})`)
  );
}

function describeSiteLine(line: SiteLine, old: string, next: string): string {
  if ('totals' in line) return summary(line.bucket, line.totals, `only on ${next}`);
  if ('key' in line) return `${line.bucket}: ${describe(line)}`;
  if ('result' in line) {
    const { buckets, versions, losses, notCompared } = line.result;
    const compared = `${plural(buckets, 'bucket')} and ${plural(versions, 'version')} compared.`;
    const result =
      losses === 0
        ? `${next} has everything that was compared.`
        : `Do not switch off ${old}: ${plural(losses, 'problem')}.`;
    return ['Not compared:', ...notCompared.map((text) => `  ${text}`), `${compared} ${result}`].join('\n');
  }
  const { bucket, kind, name, difference, reason, isNotReplicated } = line;
  const subject = kind === 'setting' ? name : name === '' ? kind : `${kind} ${JSON.stringify(name)}`;
  const words = { ...WORDS, missing: `missing on ${next}`, extra: `only on ${next}` }[difference];
  // For a bucket setting, `line.reason` holds the entries that only one site has, not an explanation. Show those
  // entries in the place of `fields`, and `cause` as the reason.
  const cause = isNotReplicated === true ? 'site replication does not copy it' : 'the setting has not been replicated';
  const shown =
    kind === 'setting' && difference !== 'unreadable' ? { ...line, fields: [reason ?? ''], reason: cause } : line;
  return `${bucket === undefined ? '' : `${bucket}: `}${subject}: ${words}${details(shown)}`;
}
