/** The STS actions: each authenticates the caller in its own way and issues temporary credentials. */
import { createHash } from 'node:crypto';
import { TLSSocket } from 'node:tls';
import type { Authority, ExternalIdentity } from '../../iam/index.js';
import { clientOf } from '../../../shared/net/index.js';
import { element } from '../../../shared/encoding/index.js';
import { accessDenied, S3Error } from '../errors.js';
import type { RawRequest } from '../request/request.js';
import { authenticate, isAnonymous, sessionToken } from '../signature/auth.js';
import { withSignerLookup } from '../signature/signer.js';
import type { AuthContext } from '../signature/sigv4/verify.js';

interface StsRequest {
  readonly request: RawRequest;
  readonly body: Buffer;
  readonly context: AuthContext;
  readonly authority: Authority;
  /** Returns a parameter; empty if it is missing. */
  readonly value: (name: string) => string;
}

interface StsAnswer {
  readonly credentials: Awaited<ReturnType<Authority['issueTemporary']>>;
  /** XML after the credentials. */
  readonly more?: string;
}

type StsAction = (asked: StsRequest) => Promise<StsAnswer>;

/**
 * Limits the `TokenRevokeType` parameter, a label by which temporary credentials can later be revoked. It is stored
 * with the credentials and is part of the session token that every request carries.
 */
const REVOKE_TYPE_BYTES_MAX = 256;

function credentialOptions({ value }: StsRequest): Parameters<Authority['issueTemporary']>[1] {
  const revokeType = value('TokenRevokeType');
  if (Buffer.byteLength(revokeType) > REVOKE_TYPE_BYTES_MAX)
    throw new S3Error('InvalidParameterValue', `TokenRevokeType must not exceed ${REVOKE_TYPE_BYTES_MAX} bytes.`);
  return { seconds: value('DurationSeconds'), policy: value('Policy'), revokeType };
}

/** For built-in users, authenticated by their own credentials. */
const assumeRole: StsAction = async (asked) => {
  const { request, body, context, authority } = asked;
  if (isAnonymous(request) || sessionToken(request) !== '')
    throw accessDenied('AssumeRole must be signed with the long-term credentials of a user.');
  const bodyHash = createHash('sha256').update(body).digest('hex');
  const { identity, payloadHash } = await withSignerLookup(authority, () =>
    authenticate(request, { ...context, service: 'sts', bodyHash }),
  );
  if (payloadHash !== bodyHash) throw accessDenied('The signature does not cover the request body.');
  const { accessKey } = authority.requester(identity.accessKey, '', clientOf(request.message));
  return { credentials: await authority.issueTemporary(accessKey, credentialOptions(asked)) };
};

/** Issues credentials for an external identity. The provider is contacted only once IAM is ready. */
async function issueForExternal(
  asked: StsRequest,
  identify: () => Promise<ExternalIdentity>,
): Promise<StsAnswer & { who: ExternalIdentity }> {
  const options = credentialOptions(asked);
  await asked.authority.ready();
  const who = await identify();
  return { who, credentials: await asked.authority.issueExternal(who, options) };
}

function setUp<T>(source: T | undefined, what: string): T {
  if (source === undefined) throw new S3Error('InvalidParameterValue', `This server has no ${what} configured.`);
  return source;
}

const withToken =
  (subject: string): StsAction =>
  async (asked) => {
    const { authority, value } = asked;
    const proof = {
      token: value('Token') || value('WebIdentityToken'),
      accessToken: value('WebIdentityAccessToken'),
    };
    const { credentials, who } = await issueForExternal(asked, () =>
      setUp(authority.sources().providerOf(value('RoleArn')), 'OpenID provider for this role').identify(proof),
    );
    return { credentials, more: element(subject, String(who.claims['sub'])) };
  };

const withLogin: StsAction = (asked) => {
  const { authority, value } = asked;
  const login = {
    name: value('LDAPUsername'),
    password: value('LDAPPassword'),
    address: clientOf(asked.request.message).address,
  };
  if (login.name === '' || login.password === '')
    throw new S3Error('MissingParameter', 'LDAPUsername and LDAPPassword are required.');
  return issueForExternal(asked, () => setUp(authority.sources().ldap, 'LDAP directory').identify(login));
};

const withCertificate: StsAction = (asked) => {
  const { socket } = asked.request.message;
  if (!(socket instanceof TLSSocket)) throw new S3Error('InsecureConnection');
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) throw new S3Error('MissingParameter', 'The client did not send a certificate.');
  const fault = socket.authorized ? undefined : String(socket.authorizationError);
  return issueForExternal(asked, () =>
    setUp(asked.authority.sources().certificates, 'client certificate authentication').identify({ certificate, fault }),
  );
};

export const STS_ACTIONS: ReadonlyMap<string, StsAction> = new Map([
  ['AssumeRole', assumeRole],
  ['AssumeRoleWithWebIdentity', withToken('SubjectFromWebIdentityToken')],
  ['AssumeRoleWithClientGrants', withToken('SubjectFromToken')],
  ['AssumeRoleWithLDAPIdentity', withLogin],
  ['AssumeRoleWithCertificate', withCertificate],
]);
