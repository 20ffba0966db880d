/** Credentials from the AWS SDK's providers, which cache them and renew temporary ones before they expire. */
import type { IncomingHttpHeaders } from 'node:http';
import { devNull } from 'node:os';
import type { Readable } from 'node:stream';
import { errorMessage, UsageError } from '../base/index.js';
import type { Alias } from './alias.js';
import { silenceSdk } from './amazon.js';
import type { ConnectionOptions } from './http-types.js';
import { canonicalQuery, type Credentials, type Query } from './sign.js';
import { Transport } from './transport.js';

interface SdkRequest {
  readonly method: string;
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query?: Query;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

interface SdkResponse {
  readonly statusCode: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
}

type Provider = () => Promise<{
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
  readonly expiration?: Date;
  /** The SDK's record of the steps that led to the credentials. */
  readonly $source?: object;
}>;

/**
 * Looks for credentials in the order of the AWS CLI: keys in the environment, a web identity, then the profile. The
 * SDK's own chain would prefer a profile to both.
 */
async function defaultChain(settings: object): Promise<Provider> {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, ...env } = process.env;
  if (accessKeyId) {
    const sessionToken = env['AWS_SESSION_TOKEN'] || env['AWS_SECURITY_TOKEN'];
    const expiry = env['AWS_CREDENTIAL_EXPIRATION'];
    return () =>
      secretAccessKey
        ? Promise.resolve({
            accessKeyId,
            secretAccessKey,
            sessionToken,
            ...(expiry && { expiration: new Date(expiry) }),
          })
        : Promise.reject(new Error('AWS_ACCESS_KEY_ID is set, but AWS_SECRET_ACCESS_KEY is not'));
  }
  const { defaultProvider } = await import('@aws-sdk/credential-provider-node');
  const profile = env['AWS_PROFILE'] || env['AWS_DEFAULT_PROFILE'];
  const chain: Provider = defaultProvider({ ...settings, ...(profile && { profile }) });
  if (!env['AWS_WEB_IDENTITY_TOKEN_FILE'] || !env['AWS_ROLE_ARN']) return chain;
  const webIdentity: Provider = defaultProvider({ ...settings, filepath: devNull, configFilepath: devNull });
  return async () => {
    const found = await chain();
    // Only a profile that assumes a role comes before the web identity.
    return Object.keys(found.$source ?? {}).some((step) => step.includes('ASSUME_ROLE')) ? found : webIdentity();
  };
}

/**
 * Returns a function that resolves to the current credentials, or throws UsageError. STS is called in `region`
 * unless the profile names another.
 */
export async function awsCredentials(
  alias: Alias,
  region: string,
  options: ConnectionOptions,
): Promise<() => Promise<Credentials>> {
  silenceSdk();
  const { name, awsProfile: profile } = alias;
  const clientConfig = { requestHandler: requestHandler(options) };
  const parentClientConfig = { region, ...(profile !== undefined && { profile }) };
  const settings = { clientConfig, parentClientConfig };
  // Read a named profile directly. If it does not exist, the default chain would silently use the machine's role.
  const provide: Provider =
    profile === undefined
      ? await defaultChain(settings)
      : (await import('@aws-sdk/credential-provider-ini')).fromIni({ ...settings, profile, ignoreCache: true });
  let last: Credentials | undefined;
  return async () => {
    const found = await provide().catch((error: unknown) => {
      throw new UsageError(
        `No AWS credentials for the alias \`${name}\`: ${errorMessage(error)}`,
        profile === undefined
          ? 'Set AWS_PROFILE, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give this machine a role.'
          : `Check the profile \`${profile}\` in ~/.aws/config and ~/.aws/credentials.`,
      );
    });
    const { accessKeyId: accessKey, secretAccessKey: secretKey, expiration: expiresAt } = found;
    const sessionToken = found.sessionToken || undefined;
    // Return the same object while the credentials are unchanged, because signing keys are cached by its identity.
    if (last?.accessKey !== accessKey || last.secretKey !== secretKey || last.sessionToken !== sessionToken)
      last = { accessKey, secretKey, sessionToken, expiresAt };
    return last;
  };
}

/**
 * Sends the SDK's STS and SSO requests with the same proxies and CA certificates as the client's S3 requests, but
 * without their custom headers and tracing.
 */
function requestHandler(options: ConnectionOptions): {
  handle(request: SdkRequest): Promise<{ response: SdkResponse }>;
} {
  const { customHeaders: _headers, trace: _trace, ...connection } = options;
  const transport = new Transport(connection);
  return {
    async handle({ method, protocol, hostname, port, path, query = {}, headers, body }) {
      const origin = new URL(`${protocol}//${hostname}${port === undefined ? '' : `:${port}`}`);
      const search = canonicalQuery(query);
      const response = await transport.send({
        method,
        target: { origin, path: search === '' ? path : `${path}?${search}` },
        headers,
        body: typeof body === 'string' ? Buffer.from(body) : body,
      });
      return { response: { statusCode: response.status, headers: response.headers, body: response.body } };
    },
  };
}
