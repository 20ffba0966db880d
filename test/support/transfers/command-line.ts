/** The command line of a case, and what it should print. */
import { isLarge, type Case } from './case.js';
import { FROM, TO, type Subject } from './model.js';
import type { Scene } from './scene.js';

/** @param subjects the files or objects to transfer that are still in the source */
export function argumentsOf(scene: Scene, subjects: readonly Subject[]): string[] {
  const { spec, source, target, random } = scene;
  const names = subjects.map((subject) => source.argument(subject.source));
  const destination = target.argument(scene.subjects.length === 1 ? scene.largest.target : `${TO}/`);
  const flags = [
    ...spec.flags,
    ...(spec.size === 'many' && spec.command in WITH_WORKERS ? ['--max-workers', '4'] : []),
  ];
  switch (spec.command) {
    case 'cp':
    case 'mv':
      return spec.isRecursive
        ? [spec.command, '-r', ...flags, source.argument(`${FROM}/`), target.argument(`${TO}/`)]
        : [spec.command, ...flags, ...names, destination];
    case 'mirror':
    case 'watch':
      if (spec.command === 'watch') flags.push('--watch');
      if (spec.isRemoving) flags.push('--remove');
      if (isOverwriting(spec)) flags.push('--overwrite');
      return ['mirror', ...flags, source.argument(FROM), target.argument(TO)];
    case 'rm':
      // Without a trailing slash, the name is also a prefix of a similarly named file that must not be removed.
      return spec.isRecursive ? ['rm', '-r', '--force', ...flags, source.argument(FROM)] : ['rm', ...flags, ...names];
    case 'pipe':
      if (spec.size === 'large') flags.push('--part-size', random.fork('parts').pick(['5MiB', '5242881']));
      return ['pipe', ...flags, destination];
    case 'cat':
    case 'head':
      return [spec.command, ...flags, ...excerptOf(scene).flags, ...names];
  }
}

const WITH_WORKERS = { cp: true, mv: true, mirror: true };

export const isOverwriting = (spec: Case): boolean => spec.hasOldTarget && !spec.flags.includes('--no-overwrite');

interface Excerpt {
  readonly flags: readonly string[];
  of(content: Buffer): Buffer;
}

/** The part of each source that `cat` or `head` prints. */
export function excerptOf({ spec, subjects, random }: Scene): Excerpt {
  const choice = random.fork('excerpt');
  const size = Math.min(...subjects.map(({ states }) => states[0]!.length));
  if (spec.command === 'head') {
    // Random bytes have a line break every 256 bytes on average.
    const lines = spec.size === 'many' ? 2 : choice.between(1, Math.ceil(Math.min(size, 1e6) / 400) + 1);
    return { flags: ['-n', String(lines)], of: (content) => firstLines(content, lines) };
  }
  if (!spec.isPartial || size < 2) return { flags: [], of: (content) => content };
  const count = choice.between(1, isLarge(spec) ? 1000 : size - 1);
  return choice.chance(0.5)
    ? { flags: ['--offset', String(count)], of: (content) => content.subarray(count) }
    : { flags: ['--tail', String(count)], of: (content) => content.subarray(-count) };
}

function firstLines(content: Buffer, lines: number): Buffer {
  let end = 0;
  for (let line = 0; line < lines; line++) end = content.indexOf('\n', end) + 1 || content.length;
  return content.subarray(0, end);
}
