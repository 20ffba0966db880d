/** Client certificate authentication: the common name selects the policy. */
import type { X509Certificate } from 'node:crypto';
import { StorageError, type Clock } from '../../../shared/base/index.js';
import type { IdentitySource, ExternalIdentity } from './source.js';

export interface ClientCertificate {
  /** The leaf certificate, without its CA chain. */
  readonly certificate: X509Certificate;
  /** Why TLS verification failed; undefined if it succeeded. */
  readonly fault: string | undefined;
}

/** The accepted extended key usages: clientAuth and anyExtendedKeyUsage. */
const FOR_CLIENTS = ['1.3.6.1.5.5.7.3.2', '2.5.29.37.0'];

export class CertificateSource implements IdentitySource<ClientCertificate> {
  /** @param isTrusting accepts certificates from any CA: for testing only, since anyone can create one */
  constructor(
    private readonly isTrusting: boolean,
    private readonly clock: Pick<Clock, 'now'>,
  ) {}

  identify({ certificate, fault }: ClientCertificate): Promise<ExternalIdentity> {
    const [subject, issuer] = [fieldsOf(certificate.subject), fieldsOf(certificate.issuer)];
    const name = subject.get('CN')?.at(-1) ?? '';
    const endsLatestMs = Date.parse(certificate.validTo);
    if (fault !== undefined && !this.isTrusting) return refuse(`is not trusted: ${fault}`, name);
    if (Date.parse(certificate.validFrom) > this.clock.now()) return refuse('is not valid yet', name);
    if (!(endsLatestMs > this.clock.now())) return refuse('has expired', name);
    // A certificate without extended key usages is valid for any purpose, provided that its CA is verified.
    const usages = certificate.keyUsage ?? (this.isTrusting ? [] : FOR_CLIENTS);
    if (certificate.ca || !FOR_CLIENTS.some((usage) => usages.includes(usage)))
      return refuse('is not valid for client authentication', name);
    if (name === '') return refuse('has no common name (CN); the CN selects the policy', name);
    const user = `tls:${name}`;
    return Promise.resolve({
      user,
      claims: { sub: name, aud: subject.get('O') ?? [], iss: issuer.get('CN')?.at(-1) ?? '', parent: user },
      groups: [],
      policies: [name],
      endsLatestMs,
    });
  }
}

function refuse(reason: string, name: string): Promise<never> {
  return Promise.reject(
    new StorageError('certificate-refused', `The certificate of ${JSON.stringify(name)} ${reason}`),
  );
}

/** `CN=app\nO=One\nO=Two` -> its values by name. */
function fieldsOf(text: string): ReadonlyMap<string, readonly string[]> {
  const fields = new Map<string, readonly string[]>();
  for (const line of text.split('\n')) {
    const [name = '', ...rest] = line.split('=');
    fields.set(name, [...(fields.get(name) ?? []), rest.join('=')]);
  }
  return fields;
}
