import { Flags } from '@oclif/core';
import { monotonicMs, plural, UsageError } from '../../src/shared/base/index.js';
import { loadRescue, type CopyResult, type CopySink } from '../../src/cli/offline/index.js';
import {
  argument,
  dryRunFlags,
  EXIT,
  Failure,
  keyFilter,
  ProgressCommand,
  rescueKeyFlags,
  rescueSource,
  statsFlags,
  walkFlags,
} from '../../src/cli/framework/index.js';
import { formatJsonTime, formatSize } from '../../src/cli/views/index.js';

export default class RescueCp extends ProgressCommand<typeof RescueCp> {
  static override summary = 'Recover objects from offline drives to a directory or a server.';
  static override description =
    'Copies the newest readable version of each key under BUCKET/PREFIX (or / for all buckets) to a directory or ' +
    'a server. All data is verified against its bitrot checksums, and each object against its ETag. The source ' +
    'drives are not modified.\n\n' +
    "In a directory, each key becomes a file with the object's modification time. Running the command again " +
    "skips files that already exist. --json reports each object's metadata.\n" +
    'On a server (ALIAS or ALIAS/BUCKET[/PREFIX]), metadata, tags and ETags are preserved, and missing buckets ' +
    "are created. Object locks are not kept, and SSE-KMS objects get the server's default key.\n" +
    'If drives of two deployments have the same key, only the object of the larger deployment is saved. For the ' +
    "other one, run the command again with only its deployment's drives and another target.\n" +
    'Encrypted objects require MINIO_KMS_SECRET_KEY or MINIO_KMS_KES_* as set on the server, or --enc-c. A ' +
    'directory receives them decrypted. A server encrypts them again, so it needs a KMS, or TLS for SSE-C.\n\n' +
    'Procedure:\n' +
    '  1. Assess the damage:             mts rescue scan /mnt/found{1...4}\n' +
    '  2. Recover readable objects:      mts rescue cp /mnt/found{1...4} / /mnt/safe\n' +
    '  3. Recover parts of lost objects: mts rescue cp --partial /mnt/found{1...4} photos/album.tar /mnt/safe\n\n' +
    'Exit status: 0 all objects recovered, 1 some objects are lost or could not be stored, 130 interrupted.';
  static override usage = 'rescue cp [FLAGS] DRIVE... BUCKET/PREFIX FOLDER|ALIAS[/BUCKET]';
  static override args = {
    drive: argument('drive directories, followed by BUCKET/PREFIX or /, followed by the destination', 'list'),
  };
  static override flags = {
    ...rescueKeyFlags,
    ...statsFlags,
    versions: Flags.boolean({
      description: 'recover every readable version; in a directory, files are named KEY~TIME~ID',
    }),
    partial: Flags.boolean({
      description:
        'save the readable ranges of lost objects as KEY.partial; holes are zero-filled and listed in ' +
        'KEY.partial.holes',
    }),
    ...dryRunFlags,
    ...walkFlags,
  };
  static override examples = [
    {
      description: 'Recover all buckets to a directory.',
      command: '<%= config.bin %> rescue cp /mnt/found{1...4} / /mnt/safe',
    },
    {
      description: 'Recover all versions in a bucket to a new server.',
      command: '<%= config.bin %> rescue cp --versions /mnt/a /mnt/b /mnt/c photos newminio/photos',
    },
  ];

  protected override readonly filterUse = 'copy';

  async run(): Promise<void> {
    const words = await this.given(3);
    const [drives, source, target] = [words.slice(0, -2), rescueSource(words.at(-2) ?? ''), words.at(-1) ?? ''];
    const { bucketsOf, contentKeysFrom, copyBucket, dryRunSink, openRescue, plannedVersions } = await loadRescue();
    const keysFor = await contentKeysFrom(process.env, this.flags['enc-c']);
    const sink = await this.#sink(target, source.bucket === undefined, drives);
    if (this.flags.partial && sink.writePartial === undefined)
      throw new UsageError(
        'partial objects cannot be uploaded to a server',
        'use a directory as the destination with --partial',
      );
    const selects = await keyFilter(this, source);
    const [counts, bytes] = [new Map<CopyResult['outcome'], number>(), { saved: 0 }];
    // Suggest a second run only after an interruption or a failed write; it cannot recover lost objects. Never suggest
    // one for --versions to a server (the sink with `writeMarker`), which would get each version a second time.
    const mayRetry = (): boolean =>
      (this.signal.aborted || counts.has('failed')) && !(this.flags.versions && sink.writeMarker !== undefined);
    const noun = this.flags.versions ? 'version' : 'object';
    const progress = this.startProgress({
      action: 'copy',
      noun,
      kind: 'summarized',
      remainder: (line) => (mayRetry() ? line : undefined),
    });
    const rescue = await openRescue(drives);
    const startedMs = monotonicMs();
    try {
      const buckets = source.bucket === undefined ? await bucketsOf(rescue) : [source.bucket];
      const onFailure = (path: string, error: unknown): void =>
        this.itemFailed(
          `Unable to finish listing a directory on \`${path}\`; its objects are looked up by the names found ` +
            'on other drives.',
          error,
        );
      const options = {
        prefix: source.prefix,
        allVersions: this.flags.versions,
        isPartial: this.flags.partial,
        sink: this.isDryRun ? dryRunSink(sink) : sink,
        selects,
        keysFor,
        signal: this.signal,
        onFailure,
        progress,
      };
      progress.countAhead((signal) => plannedVersions(rescue, buckets, { ...options, signal }));
      for (const bucket of buckets) {
        for await (const result of copyBucket(rescue, bucket, options)) {
          counts.set(result.outcome, (counts.get(result.outcome) ?? 0) + 1);
          if (['copied', 'older', 'present'].includes(result.outcome)) bytes.saved += result.size;
          this.#show(result);
          await this.outputReady();
        }
      }
    } finally {
      progress.endPlan();
      await rescue.close();
    }
    this.#summarize(counts, bytes.saved, (monotonicMs() - startedMs) / 1000);
  }

  async #sink(text: string, withBucket: boolean, drives: readonly string[]): Promise<CopySink> {
    const { folderSink, refuseDriveAsTarget, serverSink } = await loadRescue();
    const location = this.location(text, 'target');
    if (location.kind === 'local') {
      await refuseDriveAsTarget(location.text, drives);
      return folderSink({ folder: location.text, withBucket, drives });
    }
    if (withBucket && location.bucket !== '')
      throw new UsageError(
        'multiple buckets cannot be copied into one bucket',
        `specify only ${location.alias} as the destination, or a single bucket as the source`,
      );
    return serverSink(location, { keepsVersions: this.flags.versions });
  }

  #show(result: CopyResult): void {
    const { bucket, key, versionId, outcome, size, modTime, etag, metaUser, target, holes, why } = result;
    const name = `${bucket}/${key}${versionId === '' || versionId === 'null' ? '' : ` version ${versionId}`}`;
    if (this.flags.json) {
      this.say(
        {
          status: outcome === 'lost' || outcome === 'failed' ? 'error' : 'success',
          type: 'version',
          bucket,
          key,
          versionId,
          outcome,
          size,
          lastModified: formatJsonTime(modTime),
          etag,
          metadata: Object.fromEntries(metaUser),
          target,
          holes,
          why,
          ...(this.isDryRun && { dryRun: true }),
        },
        undefined,
      );
      return;
    }
    if (why !== '') this.rememberError(`\`${name}\`: ${why}`);
    if (this.isDryRun && outcome === 'marker') return this.print(`DRYRUN: Creating the delete marker \`${name}\``);
    if (this.isDryRun && target !== '' && outcome !== 'present')
      return this.print(`DRYRUN: \`${name}\` -> \`${target}\`${why && `: ${why}`}`);
    switch (outcome) {
      case 'copied':
        return this.print(`\`${name}\` -> \`${target}\``);
      case 'marker':
        return this.print(`\`${name}\` deleted in \`${target}\``);
      case 'older':
        return this.print(`${this.paint.size('OLDER')} \`${name}\` -> \`${target}\`: ${why}`);
      case 'partial':
        return this.print(
          `${this.paint.bad('PARTIAL')} \`${name}\` -> \`${target}\`: ${plural(holes.length, 'hole')}, ${formatSize(holes.reduce((sum, { length }) => sum + length, 0))} of ${formatSize(size)} missing`,
        );
      case 'present':
        return;
      default:
        return this.print(`${this.paint.bad(outcome.toUpperCase())} \`${name}\`: ${why}`);
    }
  }

  #summarize(counts: ReadonlyMap<CopyResult['outcome'], number>, savedBytes: number, seconds: number): void {
    const count = (outcome: CopyResult['outcome']): number => counts.get(outcome) ?? 0;
    const [copied, present, older, partial, lost, failed] = [
      count('copied'),
      count('present'),
      count('older'),
      count('partial'),
      count('lost'),
      count('failed'),
    ];
    if (lost + failed + older + partial > 0) process.exitCode = EXIT.failed;
    const parts = [
      `${copied + older} saved`,
      present > 0 ? `${present} already present` : '',
      older > 0 ? `${older} of them from an older version` : '',
      partial > 0 ? `${partial} partially saved` : '',
      lost > 0 ? this.paint.bad(`${lost} lost`) : '',
      failed > 0 ? this.paint.bad(`${failed} could not be stored`) : '',
    ].filter((text) => text !== '');
    const rate =
      seconds > 0
        ? `, ${Math.round((copied + older + present) / seconds)} objects/s, ${formatSize(savedBytes / seconds)}/s`
        : '';
    this.say(
      {
        status: 'success',
        type: 'summary',
        copied,
        present,
        older,
        partial,
        lost,
        failed,
        deleteMarkers: count('marker'),
        savedBytes,
        seconds,
        ...(this.isDryRun && { dryRun: true }),
      },
      this.isDryRun
        ? `Dry run: ${parts.join(', ')}; ${formatSize(savedBytes)}. Nothing was changed.`
        : `${parts.join(', ')}; ${formatSize(savedBytes)}${rate}.`,
    );
    if (copied + present + older + partial + lost + failed === 0)
      throw new Failure('Nothing was saved.', new Error('no object with that name was found on any drive'));
  }
}
