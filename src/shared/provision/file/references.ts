/**
 * Substitutes references such as `$(env:NAME)` in a provisioning file. Error messages never contain the value of a
 * reference, which may be a secret.
 */
import { fileURLToPath } from 'node:url';
import { errorCode, errorMessage, getOrInsert, shortened, UsageError } from '../../base/index.js';
import { documentText } from '../../encoding/index.js';
import { readInputFile } from '../../platform/index.js';

export const FILE_MIB_MAX = 4;
/** Limits all substituted text together, because YAML aliases can repeat a reference. */
const TOTAL_MIB_MAX = 16;
const MIB = 1024 * 1024;
const URL_TIMEOUT_MS = 30_000;

export type Variables = Readonly<Record<string, string | undefined>>;

/**
 * Matches variables in the syntax of shells, Compose and Helm, such as `${PASSWORD}`, so that they can be refused. They
 * are not substituted, so the literal text `${PASSWORD}` would otherwise become the password.
 */
export const FOREIGN_VARIABLE = /\$\{\w+(?:\}|:?[-?])|^(?:\$[A-Z][A-Z\d]*|\$[A-Za-z\d]+_\w*|\$?\{\{.*\}\})$/;

/** Escapes text so that it is read back unchanged: no part is taken for a reference or matches FOREIGN_VARIABLE. */
export const escapeReferences = (text: string): string =>
  FOREIGN_VARIABLE.test(text)
    ? text.replace(/\$|^\{/g, (character) => `$(urlDecoder:${encodeURIComponent(character)})`)
    : text.replaceAll('$(', () => '$$(');

const fileText = async (path: string): Promise<string> => documentText(await readInputFile(path, 'text', FILE_MIB_MAX));

async function download(url: string): Promise<string> {
  const [{ openAgent }, { fetch }] = await Promise.all([import('../../net/index.js'), import('undici')]);
  const dispatcher = await openAgent({ authorities: [], maxResponseSize: FILE_MIB_MAX * MIB });
  try {
    const signal = AbortSignal.timeout(URL_TIMEOUT_MS);
    const response = await fetch(url, { dispatcher, signal, headers: { 'accept-encoding': 'identity' } });
    if (!response.ok) throw new UsageError(`the URL responded with status ${response.status}`);
    // Refuse a compressed response: the size limit counts the received bytes, which could expand to any size.
    if (response.headers.has('content-encoding')) throw new UsageError('the URL responded with compressed data');
    return await response.text();
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const { cause, name } = error as Error;
    throw new UsageError(`the URL cannot be read (${errorCode(cause) || name})`);
  } finally {
    await dispatcher.destroy();
  }
}

/** An empty value is refused because Compose and CI systems pass an unset variable that way. */
function required(value: unknown, source: string): string {
  if (typeof value === 'string' && value !== '') return value;
  throw new UsageError(`${source} is ${value === '' ? 'empty' : 'not set'}`);
}

const LOOKUPS = new Map<string, (argument: string, variables: Variables) => string | Promise<string>>([
  ['env', (name, variables) => required(variables[name], `the environment variable ${shortened(name)}`)],
  ['file', async (path) => required((await fileText(path)).trim(), `the file ${path}`)],
  [
    'url',
    async (url) =>
      required(
        (await (url.startsWith('file:') ? fileText(fileURLToPath(url)) : download(url))).trim(),
        'the content of the URL',
      ),
  ],
  ['base64Decoder', (text) => documentText(Buffer.from(atob(text), 'latin1'))],
  ['base64Encoder', (text) => Buffer.from(text).toString('base64')],
  ['urlDecoder', (text) => decodeURIComponent(text.replaceAll('+', ' '))],
  [
    'urlEncoder',
    (text) => new URLSearchParams({ '': text }).toString().slice(1).replaceAll('%7E', '~').replaceAll('*', '%2A'),
  ],
]);

export class References {
  readonly #known = new Map<string, Promise<string>>();
  #length = 0;

  constructor(private readonly variables: Variables) {}

  /** Resolves references from the inside out. Their values are not searched for further ones. Throws UsageError. */
  async substitute(text: string): Promise<string> {
    const outer: string[] = [];
    let current = '';
    for (const token of text.split(/(\$\$\(|\$\(|\))/)) {
      if (token === '$(') {
        outer.push(current);
        current = '';
      } else if (token === ')' && outer.length > 0) current = `${outer.pop()}${await this.#valueOf(current)}`;
      else current += token === '$$(' ? '$(' : token;
    }
    if (outer.length > 0) throw new UsageError('a reference lacks its closing parenthesis; write $$( for a literal $(');
    return current;
  }

  async #valueOf(reference: string): Promise<string> {
    const [prefix = '', argument] = reference.split(/:(.*)/s);
    const lookUp = LOOKUPS.get(prefix);
    if (lookUp === undefined || argument === undefined)
      throw new UsageError(
        `unknown reference; expected $(KIND:VALUE) with ${[...LOOKUPS.keys()].join(', ')}, or $$( for a literal $(`,
      );
    const value = await getOrInsert(this.#known, reference, async () => lookUp(argument, this.variables)).catch(
      (error: unknown) => {
        throw error instanceof UsageError ? error : new UsageError(`${prefix}: ${errorMessage(error)}`);
      },
    );
    if ((this.#length += value.length) > TOTAL_MIB_MAX * MIB)
      throw new UsageError(`the references insert more than ${TOTAL_MIB_MAX} MiB`);
    return value;
  }
}
