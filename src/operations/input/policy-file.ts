/** Policies as people write them: checked before they are sent, because servers do not say where a fault is. */
import { UsageError } from '../../base/index.js';
import { readSettings } from './settings-file.js';

/** The text of a policy, which is a JSON object. Throws UsageError. */
export function readPolicyFile(file: string): string {
  const text = readSettings(file);
  if (text === undefined) throw new UsageError(`There is no file ${file}.`);
  checkPolicy(text, file);
  return text;
}

/** Throws a UsageError that says what is wrong in which line of `source`. */
export function checkPolicy(text: string, source: string): void {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    throw new UsageError(`${source} is not JSON: ${reasonOf(error)} in ${placeOf(faultAt(text), text)}.`);
  }
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed) || !('Statement' in parsed))
    throw new UsageError(`${source} is no policy: it must be an object with Version and Statement.`);
}

/** The engine names the place in some of its messages only, and in each release differently. */
const reasonOf = (error: unknown): string =>
  (error as Error).message
    .replace(/(?:,? (?:\.{3})?"| in JSON| at position).*$/s, '')
    .replace(/^./, (first) => first.toLowerCase());

/** How far the text could be the beginning of a JSON document. */
function faultAt(text: string): number {
  let [sound, faulty] = [0, text.length + 1];
  while (faulty - sound > 1) {
    const middle = Math.floor((sound + faulty) / 2);
    if (couldGoOn(text.slice(0, middle))) sound = middle;
    else faulty = middle;
  }
  return sound;
}

function couldGoOn(beginning: string): boolean {
  try {
    JSON.parse(beginning);
    return true;
  } catch (error) {
    const { message } = error as Error;
    return message.includes('end of JSON') || Number(/position (\d+)/.exec(message)?.[1]) >= beginning.length;
  }
}

function placeOf(offset: number, text: string): string {
  const before = text.slice(0, offset).split('\n');
  return `line ${before.length}, column ${(before.at(-1)?.length ?? 0) + 1}`;
}
