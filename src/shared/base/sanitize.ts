/** The one place that makes text safe for logs, traces and audit records. */

const REDACTED = '*REDACTED*';

/** Names of headers, query parameters and log fields whose values are credentials. */
const SECRET_NAME =
  /(?:password|passwd|secret|secret[-_]?(?:access[-_]?)?key|signature|credential|cookie|authorization|customer-key|api[-_]?key|(?<!continuation-?)token)$/i;

/** Line breaks, terminal escape codes, and the characters that reorder displayed text. */
const CONTROL = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;
const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

const URL_PASSWORD = /(:\/\/[^\s/:@]{0,256}:)[^\s/]{1,1024}@/g;

interface SanitizeOptions {
  /** The header, query parameter or field that has this text as its value. */
  readonly name?: string;
  /** The text becomes a JSON string that programs read: control characters stay, because JSON escapes them. */
  readonly isJsonValue?: boolean;
}

/**
 * Redacts secrets and escapes control characters. A secret is a value with a secret name, a `name=value` parameter with
 * such a name anywhere in the text, or the password of a URL. Sanitizing twice changes nothing.
 */
export function sanitize(text: string, { name = '', isJsonValue = false }: SanitizeOptions = {}): string {
  if (SECRET_NAME.test(name)) return REDACTED;
  const redacted = redactParameters(text).replace(URL_PASSWORD, `$1${REDACTED}@`);
  return isJsonValue ? redacted : escapeControls(redacted);
}

/** Replaces control characters with their JSON escapes. */
export const escapeControls = (text: string): string => text.replace(CONTROL, escapeControl);

/** The scheme, host and port of a URL. Webhook services put their tokens into the path, the query or the user name. */
export function redactedUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || url.host === '') return text === '' ? '' : REDACTED;
  const origin = `${url.protocol}//${url.host}`;
  return /^\/?$/.test(url.pathname + url.search + url.hash) ? origin : `${origin}/${REDACTED}`;
}

function redactParameters(text: string): string {
  if (!text.includes('=')) return text;
  const parameter = /(?<![^?&\s,;"])([\w%.-]{1,128})=/g;
  const valueEnd = /[&\s]|$/g;
  let result = '';
  let copied = 0;
  for (let match = parameter.exec(text); match !== null; match = parameter.exec(text)) {
    if (!SECRET_NAME.test(percentDecoded(match[1] ?? ''))) continue;
    result += text.slice(copied, parameter.lastIndex) + REDACTED;
    valueEnd.lastIndex = parameter.lastIndex;
    copied = parameter.lastIndex = valueEnd.exec(text)?.index ?? text.length;
  }
  return result + text.slice(copied);
}

const percentDecoded = (name: string): string =>
  name.replace(/%([\da-f]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));

const escapeControl = (character: string): string =>
  SHORT_ESCAPES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
