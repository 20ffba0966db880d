/** OpenSSH user certificates, as described in its PROTOCOL.certkeys. */
import type { KeyObject } from 'node:crypto';
import { TrustedProxies as Networks } from '../../../shared/net/index.js';
import { WireReader } from '../data-types.js';
import { isSameKey, isSignedBy, parseSignature, readKey, type PublicKey } from './public-keys.js';

export const CERTIFICATE_SUFFIX = '-cert-v01@openssh.com';
const USER_CERTIFICATE = 1;

interface CertificateUse {
  readonly authorities: readonly KeyObject[];
  /** The certificate must list one of these user names as a principal. */
  readonly names: readonly string[];
  readonly address: string;
  readonly nowMs: number;
}

/** Returns the public key in the certificate. Throws with the reason if the certificate is not valid for this login. */
export function certifiedKey(certificate: Buffer, { authorities, names, address, nowMs }: CertificateUse): PublicKey {
  const reader = new WireReader(certificate);
  const [type, _nonce] = [reader.text(), reader.bytes()];
  if (!type.endsWith(CERTIFICATE_SUFFIX)) throw new Error('the key is not a certificate');
  const key = readKey(reader, type.slice(0, -CERTIFICATE_SUFFIX.length));
  const [_serial, kind, _id, principals] = [reader.uint64(), reader.uint32(), reader.bytes(), reader.bytes()];
  const [fromSeconds, untilSeconds] = [reader.uint64(), reader.uint64()];
  const [criticalOptions, _extensions, _reserved] = [reader.bytes(), reader.bytes(), reader.bytes()];
  const signer = readKey(new WireReader(reader.bytes()));
  const signed = certificate.subarray(0, reader.offset);

  if (
    !authorities.some((ca) => isSameKey(ca, signer.key)) ||
    !isSignedBy(signer, signed, parseSignature(reader.bytes()))
  )
    throw new Error('the certificate is not signed by the trusted-user-ca-key');
  if (kind !== USER_CERTIFICATE) throw new Error('the certificate is a host certificate');
  if (nowMs < fromSeconds * 1000 || nowMs >= untilSeconds * 1000)
    throw new Error('the certificate has expired or is not valid yet');
  if (!textsIn(principals).some((principal) => names.includes(principal)))
    throw new Error('the user is not a principal of the certificate');
  for (const options = new WireReader(criticalOptions); !options.isAtEnd;) {
    const [name, value] = [options.text(), options.bytes()];
    if (name !== 'source-address') throw new Error(`the certificate's critical option ${name} is not supported`);
    if (!new Networks(new WireReader(value).text().split(',')).has(address))
      throw new Error('the certificate is not valid from this address');
  }
  return key;
}

function textsIn(list: Buffer): string[] {
  const texts: string[] = [];
  for (const reader = new WireReader(list); !reader.isAtEnd;) texts.push(reader.text());
  return texts;
}
