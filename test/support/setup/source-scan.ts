/** Finds the tags and the needs of a test file from its source text, so that nothing is loaded or built in vain. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

const TESTS = join(import.meta.dirname, '../..');
const texts = new Map<string, string>();

function textOf(file: string): string {
  const text = texts.get(file) ?? readFileSync(file, 'utf8');
  texts.set(file, text);
  return text;
}

/** The file and the test modules that it imports, directly or not. Any of them may declare tests. */
function withImports(file: string): string[] {
  const files = new Set([file]);
  for (const one of files)
    for (const [, path] of textOf(one).matchAll(/ from '(\.[^']*)\.js'/g))
      for (const imported of ['ts', 'tsx'].map((ending) => join(dirname(one), `${path}.${ending}`)))
        if (imported.startsWith(`${TESTS}/`) && existsSync(imported)) files.add(imported);
  return [...files];
}

/**
 * A test has all module tags of its file, and may have any tag that appears there as a string literal. A run with a tag
 * filter never loads a file that computes its tags in another way.
 */
export function maySelect(file: string, tags: readonly string[], isSelected: (tags: string[]) => boolean): boolean {
  const ofModule = [...textOf(file).matchAll(/(?:\/\/|\*)\s*@module-tag\s+(\w+)/g)].map(([, tag]) => tag!);
  const sources = withImports(file).map(textOf);
  return tags
    .filter((tag) => sources.some((text) => text.includes(`'${tag}'`)))
    .reduce((sets, tag) => [...sets, ...sets.map((set) => [...set, tag])], [ofModule])
    .some(isSelected);
}

/** A path that leads to the program: `bin/`, the bundles, the manifest, or the package by its name. */
const PROGRAM =
  /bin\/(?:run|minio|require|bundles)\.js|\.\.\/bin'|dist\/bundles|oclif\.manifest|(?:from |require\(|import\()['"]mts['"]/;

/** True if the file's tests may need the bundles or the manifest. */
export const runsProgram = (file: string): boolean => withImports(file).some((one) => PROGRAM.test(textOf(one)));
