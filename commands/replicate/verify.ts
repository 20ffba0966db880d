import { Flags } from '@oclif/core';
import { UsageError } from '../../src/base/index.js';
import { isS3Error, loadVerify, type Difference, type TargetLine, type Totals } from '../../src/client/index.js';
import type { RemotePlace } from '../../src/operations/index.js';
import { AdminCommand, argument, EXIT, Failure } from '../../src/view/index.js';

const WORDS = {
  missing: 'missing on the target',
  extra: 'only on the target',
  different: 'different',
  unreadable: 'unreadable',
} as const;

export default class ReplicateVerify extends AdminCommand<typeof ReplicateVerify> {
  static override summary = 'Compare a bucket with its replication targets, version by version.';
  static override description =
    'Compares the ID, time, size, ETag, metadata, tags and lock of every version, and every delete marker. Without ' +
    'TARGET, an mts server compares what its rules cover with each target. With TARGET, this command compares ' +
    'everything in two buckets on MinIO or mts. Changes that are still in the backlog count as differences. ' +
    'Exit status: 0 no difference, 1 a difference or a failure, 130 interrupted.';
  static override args = {
    source: argument('ALIAS/BUCKET[/PREFIX]'),
    target: argument('ALIAS/BUCKET of the replica; required if the source is MinIO'),
  };
  static override flags = {
    bytes: Flags.boolean({ description: 'also read and compare the content' }),
    repair: Flags.boolean({ description: 'queue missing and outdated versions for replication; never deletes' }),
    'remote-bucket': Flags.string({ description: 'compare only the target with this ARN' }),
  };
  static override examples = [
    { description: 'Compare a bucket with its targets.', command: '<%= config.bin %> replicate verify local/photos' },
    { description: 'Send again what is missing.', command: '<%= config.bin %> replicate verify --repair local/photos' },
    {
      description: 'Compare a MinIO bucket with its replica, including the content.',
      command: '<%= config.bin %> replicate verify --bytes old/photos new/photos',
    },
  ];

  async run(): Promise<void> {
    const [source = '', target] = await this.given(1, 2);
    const place = this.#bucket(source);
    const lines = target === undefined ? this.#onServer(place) : this.#between(place, this.#bucket(target));
    let isSame = true;
    try {
      for await (const line of lines) {
        isSame &&= 'totals' in line;
        if ('error' in line) this.itemFailed(`Unable to compare with ${line.target}.`, new Error(line.error));
        else if ('totals' in line) this.say({ status: 'success', ...line }, summary(line.target, line.totals));
        else this.say({ status: 'success', ...line }, describe(line));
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

  #bucket(text: string): RemotePlace {
    const place = this.server(text);
    if (place.bucket === '') throw new UsageError(`\`${text}\` names no bucket.`, 'Use ALIAS/BUCKET.');
    return place;
  }

  async *#onServer({ s3, bucket, key: prefix }: RemotePlace): AsyncGenerator<TargetLine, void> {
    const { bytes: withBytes, repair, 'remote-bucket': arn } = this.flags;
    const { verifyOnServer } = await loadVerify();
    yield* verifyOnServer(s3, bucket, { prefix, withBytes, repair, arn, signal: this.signal });
  }

  async *#between(source: RemotePlace, target: RemotePlace): AsyncGenerator<TargetLine, void> {
    const { bytes: withBytes, repair, 'remote-bucket': arn } = this.flags;
    if (repair || arn !== undefined)
      throw new UsageError(
        '--repair and --remote-bucket cannot be used with a second bucket.',
        'Leave it out for an mts source. For a MinIO source, use `mts replicate resync start`.',
      );
    if (target.key !== '' && target.key !== source.key)
      throw new UsageError('A replica has the keys of its source: give the prefix only with the source.');
    const { compareBuckets, s3Side } = await loadVerify();
    const options = { prefix: source.key, withBytes, signal: this.signal };
    const sides = {
      source: s3Side(source.s3, source.bucket, options),
      target: s3Side(target.s3, target.bucket, options),
    };
    for await (const line of compareBuckets({ ...sides, withBytes, isMirrored: () => true }))
      yield { ...line, arn: '', target: `${target.s3.alias.url}/${target.bucket}` };
  }
}

function describe({ difference, key, versionId, isDeleteMarker, fields, reason, queued }: Difference): string {
  const detail = fields?.join(', ') ?? reason;
  const repair = queued === undefined ? '' : queued ? '; queued' : '; cannot be repaired by sending it again';
  const version = `${isDeleteMarker ? 'delete marker' : 'version'} ${versionId}`;
  return `${JSON.stringify(key)} (${version}): ${WORDS[difference]}${detail === undefined ? '' : ` (${detail})`}${repair}`;
}

function summary(target: string, { versions, differences, outsideRules, sealed }: Totals): string {
  const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;
  return (
    `${target}: ${counted(versions, 'version')} compared, ${counted(differences, 'difference')}` +
    (outsideRules === 0 ? '' : `; ${outsideRules} on one side only, as the rules allow`) +
    (sealed === 0 ? '' : `; ${counted(sealed, 'SSE-C object')} compared by time and size only`)
  );
}
