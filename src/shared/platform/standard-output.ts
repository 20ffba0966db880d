/** Standard output as a stream that writes every byte or fails. */
import { writeFileSync } from 'node:fs';
import type { Writable } from 'node:stream';

let fileOutput: Writable | undefined;

/**
 * Returns `process.stdout` for a terminal or a pipe, and otherwise a stream that writes to the descriptor itself. On a
 * file, `process.stdout` ignores a short write, as on a full disk; on a block device, it discards everything.
 */
export function standardOutput(): Writable {
  const stdout: Writable & { readonly fd?: number } = process.stdout;
  if (stdout.fd !== 1 || stdout instanceof process.getBuiltinModule('node:net').Socket) return stdout;
  return (fileOutput ??= new (process.getBuiltinModule('node:stream').Writable)({
    write(chunk: Uint8Array, _encoding, done) {
      try {
        writeFileSync(1, chunk);
      } catch (error) {
        return done(error as Error);
      }
      done();
    },
  }));
}
