/** Requests to other servers, over keep-alive connections and through the proxy that the environment names. */
import type { EnvHttpProxyAgent } from 'undici';
import { trusted } from './trusted.js';

interface OutgoingOptions extends Pick<
  EnvHttpProxyAgent.Options,
  'connections' | 'connectTimeout' | 'keepAliveTimeout' | 'maxResponseSize'
> {
  /** CA certificates (PEM) to trust in addition to the default ones. */
  readonly authorities: readonly string[];
  /** The client certificate and key, in PEM. */
  readonly identity?: { readonly cert: string | Buffer; readonly key: string | Buffer; readonly passphrase?: string };
}

const PROXIED_NEVER = ['localhost', '127.0.0.1', '[::1]'];

export async function openAgent({ authorities, identity, ...options }: OutgoingOptions): Promise<EnvHttpProxyAgent> {
  const [undici, tls, ca] = await Promise.all([import('undici'), import('node:tls'), trusted(authorities)]);
  // Created once: parsing the CA certificates takes longer than opening a connection.
  const secure = { secureContext: tls.createSecureContext({ ca, ...identity }) };
  return new undici.EnvHttpProxyAgent({
    connect: secure,
    requestTls: secure,
    proxyTls: identity === undefined ? secure : { ca },
    noProxy: [process.env['no_proxy'] ?? process.env['NO_PROXY'] ?? '', ...PROXIED_NEVER].join(','),
    ...options,
  });
}
