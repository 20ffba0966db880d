/** Translates connection errors into messages for the operator. */

/** By Node's error code. */
const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused: start the service or correct its address',
  ECONNRESET: 'the service closed the connection: check the port and whether it requires TLS',
  ENOTFOUND: 'host not found: correct the address',
  EAI_AGAIN: 'DNS lookup failed: check the address and the DNS server',
  ETIMEDOUT: 'timed out: check the address and the firewall',
  EHOSTUNREACH: 'no route to host: check the address and the network',
  ENETUNREACH: 'network unreachable: check the address and the network',
  CERT_HAS_EXPIRED: 'the TLS certificate has expired: renew it',
  ERR_TLS_CERT_ALTNAME_INVALID: 'the TLS certificate is for another host: use a name that it lists',
};
/** Reasons by error message, for client libraries whose errors have their own codes or none. */
const BY_MESSAGE: readonly (readonly [message: RegExp, reason: string | undefined])[] = [
  [
    /self.signed certificate|unable to (?:get|verify)/,
    'the TLS certificate is not trusted: add its CA certificate to `CAs` in the certificate directory',
  ],
  [/time(?:d ?)?out/i, REASONS['ETIMEDOUT']],
  [/^(?:connection|socket) closed/i, REASONS['ECONNRESET']],
  [/wrong version number|packet length too long/, 'the port does not use TLS: disable TLS or correct the address'],
  [/^Protocol error/, 'a different service responds on this port: correct the address'],
];

/** @param address for display, without a password */
export function connectionFault(error: unknown, address: string): Error {
  const { code = '', message } = error as Error & { readonly code?: string };
  const reason = REASONS[code] ?? BY_MESSAGE.find(([pattern]) => pattern.test(message))?.[1];
  return new Error(`cannot connect to ${address}: ${reason ?? (message || code)}`, { cause: error });
}
