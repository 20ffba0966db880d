/** Creates a local directory as the copy of a source directory or of a folder object (the empty object `dir/`). */
import { mkdir } from 'node:fs/promises';
import { StreamSink } from './stream-sink.js';

export class DirectorySink extends StreamSink {
  constructor(private readonly path: string) {
    super(() => Promise.reject(new Error(`\`${path}\` is a directory, but its source is not empty.`)));
  }

  override async commit(): Promise<string> {
    await mkdir(this.path, { recursive: true });
    return '';
  }
}
