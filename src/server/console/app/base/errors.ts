/** The server's errors in the user's language. */
import { language } from './text.js';
import { ERRORS, ERRORS_WITH_REASON, OTHER_ERROR } from './texts/errors.js';

/** The text to show for an error. Empty if the code is unknown and the message is empty or just "Access Denied." */
export function errorText(code: string, message: string): string {
  const isChinese = language.value === 'zh';
  const complete = ERRORS[code];
  if (complete !== undefined) return complete[isChinese ? 1 : 0];
  const general = ERRORS_WITH_REASON[code];
  if (message === '' || message === 'Access Denied.') return general?.[isChinese ? 1 : 0] ?? '';
  return isChinese ? `${general?.[1] ?? OTHER_ERROR}（${message}）` : message;
}
