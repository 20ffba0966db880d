/** Names that Windows cannot store, or takes for something else: a device, a data stream or another directory. */
import { IS_WINDOWS } from './paths.js';

const RESERVED_CHARACTER = /[\0-\x1f"*:<>?\\|]/;
/** An extension makes no difference: `NUL.txt` is the device too. */
const DEVICE = /(?:^|\/)(con|prn|aux|nul|conin\$|conout\$|(?:com|lpt)[1-9\xb9\xb2\xb3]) *(?:[./]|$)/i;
const DROPPED_ENDING = /[. ](?:\/|$)/;

/** Why Windows cannot have a file at this relative path; undefined if it can. */
export function windowsNameProblem(path: string): string | undefined {
  const character = RESERVED_CHARACTER.exec(path)?.[0];
  if (character !== undefined) return `Windows does not allow ${JSON.stringify(character)} in file names`;
  const device = DEVICE.exec(path)?.[1];
  if (device !== undefined) return `Windows reserves the name ${device.toUpperCase()} for a device`;
  return DROPPED_ENDING.test(path) ? 'Windows does not allow a period or space at the end of a file name' : undefined;
}

/** Like `windowsNameProblem` on Windows. Other platforms add no rules to those of POSIX, so it finds no problem. */
export const fileNameProblem: typeof windowsNameProblem = IS_WINDOWS ? windowsNameProblem : () => undefined;
