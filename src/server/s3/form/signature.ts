/** Verifies the signature of a POST policy: Signature Version 4, or 2 for old clients. */
import { createHmac } from 'node:crypto';
import { S3Error } from '../errors.js';
import type { Identity } from '../request/request.js';
import { ALGORITHM, parseCredentialScope } from '../signature/sigv4/scope.js';
import { sign, signaturesEqual } from '../signature/sigv4/signing-key.js';
import { knownIdentity, type AuthContext } from '../signature/sigv4/verify.js';

interface SignedPolicy {
  readonly identity: Identity;
  /** Base64, as it was signed. */
  readonly policy: string;
}

/**
 * @param fields by name in lower case
 * @throws S3Error AccessDenied for an unsigned form, InvalidArgument for an incomplete signature, InvalidAccessKeyId,
 *   SignatureDoesNotMatch, AuthorizationQueryParametersError
 */
export function authenticateForm(fields: ReadonlyMap<string, string>, context: AuthContext): SignedPolicy {
  const isVersion2 = fields.has('signature') || fields.has('awsaccesskeyid');
  // Fields after the file are ignored, so a missing `key` field may mean that the client sent the file too early.
  required(fields, 'key');
  if (!isVersion2 && !fields.has('policy') && !fields.has('x-amz-signature'))
    throw new S3Error(
      'AccessDenied',
      'The form has no policy and signature. If they are specified, check the order of the fields: the file must be last.',
    );
  const policy = required(fields, 'policy');
  const identity = isVersion2 ? verifyVersion2(fields, policy, context) : verifyVersion4(fields, policy, context);
  return { identity, policy };
}

function verifyVersion4(fields: ReadonlyMap<string, string>, policy: string, context: AuthContext): Identity {
  const signature = required(fields, 'x-amz-signature');
  if (required(fields, 'x-amz-algorithm') !== ALGORITHM)
    throw new S3Error('InvalidArgument', `x-amz-algorithm only supports "${ALGORITHM}".`);
  const credential = parseCredentialScope(
    required(fields, 'x-amz-credential'),
    context.region,
    'AuthorizationQueryParametersError',
  );
  const identity = knownIdentity(context, credential.accessKey);
  return matched(identity, sign(context.keys.get(identity.secretKey, credential), policy), signature);
}

function verifyVersion2(fields: ReadonlyMap<string, string>, policy: string, context: AuthContext): Identity {
  const signature = required(fields, 'signature');
  const identity = knownIdentity(context, required(fields, 'AWSAccessKeyId'));
  return matched(identity, createHmac('sha1', identity.secretKey).update(policy).digest('base64'), signature);
}

function matched(identity: Identity, expected: string, signature: string): Identity {
  if (signaturesEqual(expected, signature)) return identity;
  throw new S3Error('SignatureDoesNotMatch', undefined, {
    fields: { AWSAccessKeyId: identity.accessKey, SignatureProvided: signature.slice(0, 64) },
  });
}

/** Returns a required field. @throws S3Error InvalidArgument */
export function required(fields: ReadonlyMap<string, string>, name: string): string {
  const value = fields.get(name.toLowerCase());
  if (value !== undefined && value !== '') return value;
  throw new S3Error(
    'InvalidArgument',
    `Bucket POST must contain a field named '${name}'. If it is specified, please check the order of the fields.`,
    {
      fields: { ArgumentName: name },
    },
  );
}
