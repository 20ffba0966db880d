/** Creates a symbolic link whose destination is the content of the source. */
import { rm, symlink } from 'node:fs/promises';
import { dirname } from '../../../../shared/platform/index.js';
import { applyAttributes } from '../file-attributes.js';
import { lstatOf, mkdirAll } from '../quick-files.js';
import { stateOf } from '../source/file-source.js';
import { publish, reportAttributes, type PublishOptions } from './local-file.js';
import { StreamSink } from './stream-sink.js';
import { temporaryPath } from './temporary-files.js';

/** The longest destination that Linux allows for a symbolic link. */
const DESTINATION_BYTES_MAX = 4095;

const invalid = (path: string): Error =>
  new Error(`The source of the link \`${path}\` is not a path of 1 to 4,095 bytes. Copy it without --links.`);

export class LinkSink extends StreamSink {
  #destination = Buffer.alloc(0);

  constructor(
    private readonly path: string,
    private readonly options: PublishOptions,
  ) {
    super((chunk) => {
      this.#destination = Buffer.concat([this.#destination, chunk]);
      return this.#destination.length > DESTINATION_BYTES_MAX ? Promise.reject(invalid(path)) : Promise.resolve();
    });
  }

  override async commit(): Promise<string> {
    const { path, options } = this;
    if (this.#destination.length === 0 || this.#destination.includes(0)) throw invalid(path);
    const temporary = temporaryPath(path);
    await mkdirAll(dirname(path));
    await symlink(this.#destination, temporary);
    try {
      const lost = await applyAttributes(temporary, await lstatOf(temporary), options.attributes ?? {});
      await publish(temporary, path, options.keepsExisting);
      reportAttributes(lost, path, options.onLoss);
    } catch (error) {
      await rm(temporary, { force: true });
      throw error;
    }
    return stateOf(await lstatOf(path));
  }
}
