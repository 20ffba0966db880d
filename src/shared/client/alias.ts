/** Parses aliases from mc's config.json (any version since 2016) or from a URL with credentials. */
import { errorMessage, UsageError } from '../base/index.js';

/** `s3v4` and `s3v2` are the signature versions. `path`: `on` puts the bucket into the path, `off` and `dns` into the host name. */
export interface Alias {
  readonly name: string;
  readonly url: string;
  readonly accessKey: string;
  readonly secretKey: string;
  readonly sessionToken?: string | undefined;
  /** If set, the credentials above are empty, and the AWS SDK provides them when they are needed. */
  readonly credentialProvider?: 'aws' | undefined;
  /** Without a profile, the SDK's default chain applies. */
  readonly awsProfile?: string | undefined;
  readonly api: 's3v4' | 's3v2';
  readonly path: 'auto' | 'on' | 'off' | 'dns';
  /** Where it is defined: a file's path or `env`. */
  readonly source: string;
}

export const ALIAS_NAME = /^[a-zA-Z][a-zA-Z0-9_-]*$/;

/** Throws UsageError when the name is not a letter followed by letters, digits, `_`, `-`. */
export function checkAliasName(name: string): void {
  if (!ALIAS_NAME.test(name)) {
    throw new UsageError(
      `Invalid alias \`${name}\`.`,
      'An alias must start with a letter and contain only letters, digits, hyphens and underscores.',
    );
  }
}

/** `http(s)://host[:port]`, without a path. Throws UsageError. */
export function parseEndpoint(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (
    url === undefined ||
    !['http:', 'https:'].includes(url.protocol) ||
    url.pathname !== '/' ||
    url.search !== '' ||
    url.username !== ''
  ) {
    const hint = /^[^/@\s]+\/?$/.test(text)
      ? `The URL has no scheme: use http://${text}, or https://${text} if the server uses TLS.`
      : 'Expected format: https://host or http://host:9000.';
    throw new UsageError(`Invalid URL \`${text}\`.`, hint);
  }
  return url.origin;
}

/** Parses an alias from config.json or `alias export`. `where` prefixes error messages. Throws UsageError. */
export function parseAlias(name: string, stored: unknown, source: string, where: string): Alias {
  if (typeof stored !== 'object' || stored === null || Array.isArray(stored))
    throw new UsageError(
      `${where} must be an object with url, accessKey and secretKey.`,
      `Set the alias again: mts alias set ${name} URL`,
    );
  const field = (key: string): string => {
    const value = (stored as Record<string, unknown>)[key] ?? '';
    if (typeof value !== 'string') throw new UsageError(`${where}: "${key}" must be a string.`);
    return value;
  };
  const choice = <T extends string>(key: string, values: Readonly<Record<string, T>>): T => {
    const value = values[field(key).trim().toLowerCase()];
    if (value === undefined)
      throw new UsageError(
        `${where}: "${key}" has the invalid value \`${field(key)}\`.`,
        `Valid values: ${Object.keys(values).filter(Boolean).join(', ')}.`,
      );
    return value;
  };
  const url = field('url').trim();
  try {
    parseEndpoint(url);
  } catch (error) {
    throw new UsageError(`${where}: ${errorMessage(error)}`, (error as UsageError).hint);
  }
  const provider = choice('credentialProvider', { '': 'none', aws: 'aws' });
  if (provider === 'aws' ? field('accessKey') !== '' : field('awsProfile') !== '')
    throw new UsageError(
      `${where} must have either "accessKey", or "credentialProvider" with an optional "awsProfile".`,
      `Set the alias again: mts alias set ${name} URL`,
    );
  return {
    name,
    url,
    accessKey: field('accessKey'),
    secretKey: field('secretKey'),
    sessionToken: field('sessionToken') || undefined,
    ...(provider === 'aws' && { credentialProvider: provider, awsProfile: field('awsProfile') || undefined }),
    api: choice('api', { '': 's3v4', s3v4: 's3v4', s3v2: 's3v2' }),
    // Until 2020, mc called this field `lookup`.
    path: choice(field('path') === '' ? 'lookup' : 'path', {
      '': 'auto',
      auto: 'auto',
      on: 'on',
      path: 'on',
      off: 'off',
      dns: 'dns',
    }),
    source,
  };
}

/** The fields that `parseAlias` reads. Those that are undefined are left out of JSON. */
export function aliasDocument(alias: Omit<Alias, 'source'>): object {
  const { url, accessKey, secretKey, sessionToken, credentialProvider, awsProfile, api, path } = alias;
  return { url, accessKey, secretKey, sessionToken, credentialProvider, awsProfile, api, path };
}

/** Parses `https://ACCESS:SECRET[:TOKEN]@host`, taking credentials verbatim. A UsageError never quotes them. */
export function parseAliasUrl(name: string, value: string, source: string, where: string): Alias {
  // The URL class cannot be used: the last "@" ends the credentials, and "%41" in them must not be decoded.
  const match = /^(https?:\/\/)(?:(.*)@)?([^@/]+)\/?$/i.exec(value.trim());
  if (match === null || !URL.canParse(`${match[1]}${match[3]}`))
    throw new UsageError(`${where} must have the format https://ACCESSKEY:SECRETKEY@host:port.`);
  const [, scheme = '', keys = '', host = ''] = match;
  const [accessKey = '', secretKey = '', ...token] = keys.split(':');
  return {
    name,
    url: `${scheme.toLowerCase()}${host}`,
    accessKey,
    secretKey,
    sessionToken: token.join(':') || undefined,
    api: 's3v4',
    path: 'auto',
    source,
  };
}
