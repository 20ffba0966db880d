/** Credentials from the AWS SDK's providers, which cache them and renew temporary ones before they expire. */
import type { IncomingHttpHeaders } from 'node:http';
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
  // The default chain would replace a missing profile with the role of the machine.
  const provide =
    profile === undefined
      ? (await import('@aws-sdk/credential-provider-node')).defaultProvider({ clientConfig, parentClientConfig })
      : (await import('@aws-sdk/credential-provider-ini')).fromIni({
          profile,
          clientConfig,
          parentClientConfig,
          ignoreCache: true,
        });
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
    // Signing keys are cached by object identity.
    if (last?.accessKey !== accessKey || last.secretKey !== secretKey || last.sessionToken !== sessionToken)
      last = { accessKey, secretKey, sessionToken, expiresAt };
    return last;
  };
}

/** Sends the SDK's STS and SSO requests with the proxies and CAs of all others, but without custom headers or a trace. */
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
