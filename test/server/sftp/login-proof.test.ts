/** Contract: every login method requires proof of the user's secret. `logins.test.ts` uses real clients and LDAP. */
import { generateKeyPairSync, sign, type KeyObject } from 'node:crypto';
import type { PublicKeyAuthContext } from 'ssh2';
import { describe, expect, it } from 'vitest';

import { sshString, uint32, uint64 } from '../../../src/server/sftp/data-types.js';
import { CERTIFICATE_SUFFIX } from '../../../src/server/sftp/ssh/certificates.js';
import { Logins, type LoginTools } from '../../../src/server/sftp/ssh/logins.js';
import { SIGNATURE_ALGORITHMS } from '../../../src/server/sftp/ssh/public-keys.js';

const ADDRESS = '192.0.2.1';
const CLIENT = { address: ADDRESS, unverifiedAddresses: [], isLocal: false, isSecure: true, scheme: 'http' } as const;
const SESSION = Buffer.from('the session ID and the login request');

/** Each form of a login name, with the kind of key that it takes and the access key that it gets. */
const USERS = [
  { user: 'ada', method: 'certificate', accessKey: 'ada' },
  { user: 'ada=svc', method: 'certificate', accessKey: 'ada' },
  { user: 'ada', method: 'public key', accessKey: 'ada' },
  { user: 'ada=svc', method: 'public key', accessKey: 'ada' },
  { user: 'app', method: 'certificate', accessKey: 'app' },
  { user: 'lea', method: 'LDAP key', accessKey: 'temporary' },
  { user: 'lea=ldap', method: 'LDAP key', accessKey: 'temporary' },
];

const strings = (...values: (string | Buffer)[]): Buffer => Buffer.concat(values.map(sshString));

class SshKey {
  readonly publicKey: KeyObject;
  readonly type: string;
  readonly #privateKey: KeyObject;
  readonly #curveBits: string | undefined;

  constructor(private readonly algorithm: string) {
    this.type = SIGNATURE_ALGORITHMS.get(algorithm)!.type;
    this.#curveBits = /nistp(\d+)/.exec(algorithm)?.[1];
    ({ publicKey: this.publicKey, privateKey: this.#privateKey } = this.#generate());
  }

  get encoded(): Buffer {
    return Buffer.concat([sshString(this.type), this.#fields()]);
  }

  /** The signature without its SSH wrapper, which is how the ssh2 library passes it for a plain public key. */
  bareSignature(data: Buffer, dsaEncoding: 'der' | 'ieee-p1363' = 'der'): Buffer {
    return sign(SIGNATURE_ALGORITHMS.get(this.algorithm)!.hash, data, { key: this.#privateKey, dsaEncoding });
  }

  signature(data: Buffer): Buffer {
    const bytes = this.bareSignature(data, 'ieee-p1363');
    const half = bytes.length / 2;
    return strings(this.algorithm, this.#curveBits ? strings(bytes.subarray(0, half), bytes.subarray(half)) : bytes);
  }

  certificate(ca: SshKey, signer = ca): Buffer {
    const [serial, userKind, validity] = [uint64(1), uint32(1), [uint64(0), uint64(60)]];
    const signed = Buffer.concat([
      strings(this.type + CERTIFICATE_SUFFIX, 'nonce'),
      this.#fields(),
      serial,
      userKind,
      strings('id', strings('ada', 'app')),
      ...validity,
      strings('', '', '', ca.encoded),
    ]);
    return Buffer.concat([signed, sshString(signer.signature(signed))]);
  }

  #generate(): { publicKey: KeyObject; privateKey: KeyObject } {
    if (this.#curveBits) return generateKeyPairSync('ec', { namedCurve: `P-${this.#curveBits}` });
    return this.type === 'ssh-rsa'
      ? generateKeyPairSync('rsa', { modulusLength: 1024 })
      : generateKeyPairSync('ed25519');
  }

  #fields(): Buffer {
    const jwk = this.publicKey.export({ format: 'jwk' });
    const field = (name: 'e' | 'n' | 'x' | 'y'): Buffer => Buffer.from(jwk[name]!, 'base64url');
    if (this.#curveBits)
      return strings(`nistp${this.#curveBits}`, Buffer.concat([Buffer.of(4), field('x'), field('y')]));
    return this.type === 'ssh-rsa' ? strings(field('e'), field('n')) : strings(field('x'));
  }
}

/** For the built-in user `ada`, the access key `app` and the LDAP user `lea`, all with the password `right`. */
function openLogins(authorities: KeyObject[] = [], keys: SshKey[] = []): Logins {
  const lines = keys.map(({ type, encoded }) => `${type} ${encoded.toString('base64')}`);
  const lea = { claims: { ldapAttrib_sshPublicKey: lines } };
  const ldap = {
    lookUp: (name: string) => (name === 'lea' ? lea : undefined),
    identify({ name, password }: { name: string; password: string }) {
      if (name !== 'lea' || password !== 'right') throw new Error('the LDAP password is incorrect');
      return lea;
    },
  };
  const authority = {
    ready: () => {},
    parentOf: (name: string) => (name === 'app' ? 'ada' : ''),
    sources: () => ({ ldap }),
    findSecret: (name: string) => (name === 'lea' ? undefined : 'right'),
    secretOf: () => 'right',
    sshKeysOf: (name: string) => (name === 'ada' ? lines : []),
    requester: () => ({}),
    issueExternal: () => ({ accessKey: 'temporary' }),
  };
  const tools = { authority, clock: { now: () => 0 } } as unknown as LoginTools;
  return new Logins({ authorities, signatureAlgorithms: [...SIGNATURE_ALGORITHMS.keys()] }, tools);
}

it('the cases in this test include every login method of the server', () => {
  const methods = Object.getOwnPropertyNames(Logins.prototype).filter((name) => name.startsWith('by'));
  expect(methods).toEqual(['byPassword', 'byKey']);
});

it.each(USERS)('an SFTP login as $user succeeds only with the exact password', async ({ user, accessKey }) => {
  const logIn = (password: string) => openLogins().byPassword(user, password, CLIENT);
  for (const password of ['', 'wrong', 'right '])
    await expect(logIn(password)).rejects.toThrow('password is incorrect');
  expect(await logIn('right')).toMatchObject({ credentials: { accessKey } });
});

describe.each([...SIGNATURE_ALGORITHMS.keys()])('with %s', (algorithm) => {
  const [ca, own, other] = [new SshKey(algorithm), new SshKey(algorithm), new SshKey(algorithm)];
  const logins = openLogins([ca.publicKey], [own]);

  it.each(['app', 'bob', 'ada=ldap', 'lea=svc'])("another user's key does not log in as %s", async (username) => {
    const request = { username, key: { data: own.encoded }, signature: own.bareSignature(SESSION), blob: SESSION };
    await expect(logins.byKey(request as PublicKeyAuthContext, algorithm, CLIENT)).rejects.toThrow(
      /is not an|not exist/,
    );
  });

  it.each(USERS)(
    'a login as $user by $method succeeds only with a trusted key and a valid signature of this session',
    async ({ user, method, accessKey }) => {
      const isCertificate = method === 'certificate';
      const trusted = isCertificate ? own.certificate(ca) : own.encoded;
      const untrusted = isCertificate ? [other.certificate(other), other.certificate(ca, other)] : [other.encoded];
      const signedBy = (key: SshKey, data = SESSION) => (isCertificate ? key.signature(data) : key.bareSignature(data));
      const logIn = (data: Buffer, signature?: Buffer) => {
        const request = { username: user, key: { data }, signature, blob: signature && SESSION };
        return logins.byKey(
          request as PublicKeyAuthContext,
          algorithm + (isCertificate ? CERTIFICATE_SUFFIX : ''),
          CLIENT,
        );
      };

      expect(await logIn(trusted)).toBeUndefined();
      for (const signature of [signedBy(other), signedBy(ca), signedBy(own, Buffer.from('another session'))])
        await expect(logIn(trusted, signature)).rejects.toThrow('the signature is invalid');
      await expect(logIn(trusted, Buffer.alloc(0))).rejects.toBeInstanceOf(Error);
      for (const key of untrusted)
        await expect(logIn(key, signedBy(other))).rejects.toThrow(/not signed by|not an sshPublicKey|not an SSH key/);
      expect(await logIn(trusted, signedBy(own))).toMatchObject({ credentials: { accessKey } });
    },
  );
});
