import { Flags } from '@oclif/core';
import { loadRescue, type ObjectVersion, type RescuedKey } from '../../src/cli/offline/index.js';
import {
  argument,
  drivesAndSource,
  EXIT_HELP,
  Failure,
  filterFlags,
  keyFilter,
  ProgressCommand,
} from '../../src/cli/framework/index.js';
import { formatJsonTime, formatListingSize, formatTime } from '../../src/cli/views/index.js';

export default class RescueLs extends ProgressCommand<typeof RescueLs> {
  static override summary = 'List recoverable buckets and objects on offline drives.';
  static override description =
    'Lists buckets. With BUCKET[/PREFIX] (or / for all buckets), lists the matching objects and the state of ' +
    'each: whole (healthy), degraded or lost.\n' +
    `The drives are not modified. ${EXIT_HELP}`;
  static override args = {
    drive: argument('drive directories, followed by BUCKET[/PREFIX]', 'list'),
  };
  static override flags = {
    versions: Flags.boolean({ description: 'list all versions, delete markers and leftovers of incomplete writes' }),
    ...filterFlags,
  };
  static override examples = [
    { description: 'List the buckets.', command: '<%= config.bin %> rescue ls /mnt/found{1...4}' },
    {
      description: 'List the objects under a prefix.',
      command: '<%= config.bin %> rescue ls /mnt/a /mnt/b /mnt/c photos/2026/',
    },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const { bucketsOf, clientSize, currentOf, openRescue, rescuedKeys, tierAloneOf } = await loadRescue();
    const words = await this.given();
    const { drives, source } = await drivesAndSource(words);
    const selects = await keyFilter(this, source);
    const rescue = await openRescue(drives);
    try {
      const buckets = await bucketsOf(rescue);
      if (source.bucket === undefined && drives.length === words.length && selects === undefined) {
        for (const bucket of buckets)
          this.say({ status: 'success', type: 'bucket', key: `${bucket}/` }, this.paint.folder(`${bucket}/`));
        this.sayIfEmpty('No buckets.');
        return;
      }
      let isEmpty = true;
      for (const bucket of source.bucket === undefined ? buckets : [source.bucket]) {
        const onFailure = (path: string, error: unknown): void =>
          this.itemFailed(`Unable to finish listing a directory on \`${path}\`.`, error);
        for await (const key of rescuedKeys(rescue, bucket, {
          prefix: source.prefix,
          selects,
          scan: 'normal',
          signal: this.signal,
          onFailure,
        })) {
          isEmpty = false;
          this.#show(key, currentOf(key), {
            withBucket: source.bucket === undefined,
            sizeOf: clientSize,
            tierOf: tierAloneOf,
          });
          await this.outputReady();
        }
      }
      if (isEmpty && source.bucket !== undefined && !buckets.includes(source.bucket))
        throw new Failure(
          `Unable to list \`${source.bucket}\`.`,
          new Error('no bucket with that name was found on any drive'),
        );
      this.sayIfEmpty('No objects.');
    } finally {
      await rescue.close();
    }
  }

  #show(
    key: RescuedKey,
    current: RescuedKey['copies'][number]['versions'][number] | undefined,
    {
      withBucket,
      sizeOf,
      tierOf,
    }: {
      readonly withBucket: boolean;
      readonly sizeOf: (version: ObjectVersion) => number;
      readonly tierOf: (version: ObjectVersion) => string | undefined;
    },
  ): void {
    const all = key.copies.flatMap(({ versions }) => versions);
    if (all.length === 0)
      return this.say(
        { status: 'success', type: 'object', bucket: key.bucket, key: key.key, verdict: 'lost' },
        `${this.paint.bad('lost')} ${key.key}: no drive has readable metadata`,
      );
    if (!this.flags.versions && current?.version.kind === 'delete-marker') return;
    const shown = this.flags.versions
      ? all
      : all.filter((one) => one === (current ?? all.find(({ verdict }) => verdict === 'lost')));
    for (const { version, verdict, isLatest } of shown) {
      const isMarker = version.kind === 'delete-marker';
      const time = new Date(Number(version.modTimeNs / 1_000_000n));
      const size = isMarker ? 0 : sizeOf(version);
      const tier = isMarker ? undefined : tierOf(version);
      const state =
        tier !== undefined && verdict === 'whole'
          ? this.paint.good(`in tier ${tier}`)
          : verdict === 'lost'
            ? this.paint.bad(verdict)
            : verdict === 'whole'
              ? this.paint.good(verdict)
              : this.paint.size(verdict);
      const id = this.flags.versions
        ? ` ${this.paint.version(version.versionId)} ${isMarker ? this.paint.deleted('DEL') : 'PUT'}`
        : '';
      const name = withBucket ? `${key.bucket}/${key.key}` : key.key;
      this.say(
        {
          status: 'success',
          type: isMarker ? 'delete-marker' : 'object',
          bucket: key.bucket,
          key: key.key,
          versionId: version.versionId,
          isLatest,
          verdict,
          ...(tier !== undefined && { tier }),
          size,
          lastModified: formatJsonTime(time),
        },
        `${this.paint.time(`[${formatTime(time)}]`)} ${this.paint.size(formatListingSize(size))} ${state}${id} ${name}`,
      );
    }
  }
}
