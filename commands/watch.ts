import { stat } from 'node:fs/promises';
import { join, resolve } from '../src/shared/platform/index.js';
import { Flags } from '@oclif/core';
import { UsageError } from '../src/shared/base/index.js';
import { loadEvents, type RemoteEvent, type RemoteLocation } from '../src/cli/operations/index.js';
import { argument, eventFilterFlags, EXIT_HELP, Failure, failWith, MtsCommand } from '../src/cli/framework/index.js';
import { formatSize } from '../src/cli/views/index.js';

interface Seen extends Pick<RemoteEvent, 'name' | 'time' | 'sizeBytes' | 'source'> {
  readonly path: string;
}

export default class Watch extends MtsCommand<typeof Watch> {
  static override summary = 'Watch object events in real time.';
  static override description =
    'Runs until you press Ctrl-C. Reconnects automatically if the connection is lost; events that occur while ' +
    `disconnected are not shown. ${EXIT_HELP}`;
  static override args = { target: argument('ALIAS, ALIAS/BUCKET[/PREFIX] or a local directory') };
  static override flags = {
    events: Flags.string({
      description:
        'comma-separated event types: put, delete, get, replica, ilm, scanner, bucket-creation, bucket-removal',
      default: 'put,delete,get',
    }),
    ...eventFilterFlags,
    recursive: Flags.boolean({
      description: 'accepted for mc compatibility; directories are always watched recursively',
    }),
  };
  static override examples = [
    { description: 'Watch a bucket.', command: '<%= config.bin %> watch local/photos' },
    {
      description: 'Watch only for new .jpg objects.',
      command: '<%= config.bin %> watch --events put --suffix .jpg local/photos',
    },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const location = this.location(target);
    if (location.kind === 'local') return this.#watchFolder(location.text);
    const { events: words, prefix, suffix } = this.flags;
    if (location.key !== '' && prefix !== '')
      throw new UsageError('A prefix is specified both in the target and with --prefix.');
    const { followEvents, listenEvents } = await loadEvents();
    const wish = { bucket: location.bucket, prefix: prefix || location.key, suffix, events: listenEvents(words) };
    try {
      const events = await followEvents(location.s3, wish, this.signal, (message) => this.itemFailed(message));
      for await (const event of events) this.#show({ ...event, path: pathOf(location, event) });
    } catch (error) {
      throw new Failure('Unable to watch on the specified bucket.', error);
    }
  }

  async #watchFolder(path: string): Promise<void> {
    const { listenEvents, watchFiles } = await loadEvents();
    const { events, prefix, suffix } = this.flags;
    const wanted = listenEvents(events);
    const root = resolve(path);
    const names = await watchFiles(root, this.signal, (reason) =>
      this.itemFailed('Some changes are not reported.', reason),
    ).catch(failWith(`Unable to watch ${path}.`));
    for await (const name of names) {
      const full = join(root, name);
      const now = await stat(full).catch(() => undefined);
      const [event, pattern] =
        now === undefined
          ? ['s3:ObjectRemoved:Delete', 's3:ObjectRemoved:*']
          : ['s3:ObjectCreated:Put', 's3:ObjectCreated:*'];
      if (!wanted.includes(pattern) || !name.startsWith(prefix) || !name.endsWith(suffix)) continue;
      this.#show({ name: event, time: new Date().toISOString(), path: full, sizeBytes: now?.size ?? 0, source: {} });
    }
  }

  #show({ name, time, path, sizeBytes, source }: Seen): void {
    const size = name.startsWith('s3:ObjectCreated:') ? formatSize(sizeBytes) : '';
    this.say(
      { status: 'success', events: { time, size: sizeBytes, path, type: name }, source },
      `[${time}] ${size.padStart(6)} ${name} ${path}`,
    );
    this.flushOutput();
  }
}

const pathOf = ({ s3 }: RemoteLocation, { bucket, key }: RemoteEvent): string =>
  key === '' ? s3.plainUrl(bucket, '').replace(/\/$/, '') : s3.plainUrl(bucket, key);
