/** Parses `--attr` and `--tags` into object metadata and tags. */
import { tryDecodeUri, UsageError } from '../../../shared/base/index.js';
import { encodeTags, isDescriptive } from '../../../shared/client/index.js';

const HOW_TO_QUOTE = 'Quote values that contain ";": --attr "Content-Type=\'text/plain;charset=utf-8\'".';
/** Valid header names (RFC 9110). */
const NAME = /^[\w!#$%&'*+.^`|~-]+$/;
/**
 * Header parameters that are often mistaken for separate attributes: `Content-Disposition=attachment; filename=a.txt`.
 */
const PARAMETERS: Readonly<Record<string, RegExp>> = {
  'content-type': /^(charset|boundary|profile|version)$/,
  'content-disposition': /^(filename\*?|name|size)$/,
};

/**
 * Parses `Cache-Control=max-age=90;artist=Unknown` into headers. A value quoted with `'...'` or `"..."` may contain
 * semicolons. If a name is repeated, the last value wins.
 * @throws UsageError if an attribute cannot be stored as intended
 */
export function parseAttributes(texts: readonly string[] | undefined): Record<string, string> {
  const headers: Record<string, string> = {};
  for (const text of texts ?? []) {
    let last = '';
    for (const { name, value } of attributes(text)) {
      if (PARAMETERS[last]?.test(name) === true)
        throw new UsageError(`The attribute \`${name}\` is a parameter of the ${last} value.`, HOW_TO_QUOTE);
      if (!NAME.test(name))
        throw new UsageError(
          `\`${name}\` is not a valid metadata name.`,
          'Names can contain ASCII letters, digits, "-", "_" and "."; values can contain any text.',
        );

      if (/[\u0000-\u0008\u000a-\u001f\u007f]/.test(value))
        throw new UsageError(
          `The value of \`${name}\` contains a line break or control character, which is not allowed in an ` +
            'HTTP header.',
        );
      const isHeader = (isDescriptive(name) && !name.startsWith('x-')) || name.startsWith('x-amz-');
      headers[isHeader ? name : `x-amz-meta-${name}`] = value;
      last = name;
    }
  }
  return headers;
}

/** The pairs of one `--attr`, names in lower case. */
function* attributes(text: string): Generator<{ name: string; value: string }> {
  let rest = text;
  while (rest.trim() !== '') {
    const at = rest.search(/[=;]/);
    if (at === 0 && rest.startsWith(';')) {
      rest = rest.slice(1);
      continue;
    }
    if (at <= 0 || rest[at] === ';')
      throw new UsageError(
        `The attribute \`${at < 0 ? rest : rest.slice(0, at)}\` has no value.`,
        'Use the format --attr "Name=value;Name2=value2".',
      );
    const name = rest.slice(0, at).trim().toLowerCase();
    rest = rest.slice(at + 1);
    const quoted = /^(['"])(.*?)\1\s*(?:;|$)/s.exec(rest);
    const plain = /^([^;]*)(?:;|$)/s.exec(rest);
    yield { name, value: quoted?.[2] ?? plain?.[1] ?? '' };
    rest = rest.slice((quoted ?? plain)?.[0].length);
  }
}

/** S3: "letters, whitespace, and numbers representable in UTF-8, and the following characters: + - = . _ : / @". */
const TAG_TEXT = /^[\p{L}\p{Z}\p{N}+=._:/@-]*$/u;
const TAGS_MAX = 10;

/**
 * Parses `k=v&k2=v2` into the value of the tagging header. Escapes such as `%20` are decoded, as in mc.
 * @throws UsageError if a tag is invalid in S3
 */
export function parseTags(texts: readonly string[] | undefined): string | undefined {
  const pairs = (texts ?? []).flatMap((text) => text.split('&')).filter((pair) => pair.trim() !== '');
  if (pairs.length === 0) return undefined;
  const tags = new Map(
    pairs.map((pair) => {
      const at = pair.indexOf('=');
      if (at <= 0)
        throw new UsageError(`The tag \`${pair}\` has no value.`, 'Use the format --tags "key=value&key2=value2".');
      const [key, value] = [pair.slice(0, at), pair.slice(at + 1)].map(tryDecodeUri) as [string, string];
      if (!TAG_TEXT.test(key) || !TAG_TEXT.test(value))
        throw new UsageError(
          `The tag \`${pair}\` contains a character that S3 does not allow in tags.`,
          'Tags can contain letters, digits, spaces and + - = . _ : / @. Separate tags with "&": --tags ' +
            '"key=value&key2=value2".',
        );
      if (key.length > 128 || value.length > 256)
        throw new UsageError(
          `The tag \`${pair.slice(0, 40)}…\` is too long.`,
          'Tag keys are limited to 128 characters and values to 256.',
        );
      return [key, value];
    }),
  );
  if (tags.size > TAGS_MAX)
    throw new UsageError(`An object can have at most ${TAGS_MAX} tags, but ${tags.size} were specified.`);
  return encodeTags(Object.fromEntries(tags));
}
