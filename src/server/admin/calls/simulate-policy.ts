/** `mts/simulate-policy`: the server's decision on a request of any user, and the statement that makes it. */
import { isStorageError, shortened, StorageError } from '../../../shared/base/index.js';
import { citedStatement, explain, type AccessResult } from '../../../shared/policy/index.js';
import { accessKeyNotFound, knownGroup, plainRequester, userOf, type Requester } from '../../iam/index.js';
import { clientOf } from '../../../shared/net/index.js';
import {
  Access,
  AuthorizationContext,
  findRequester,
  evaluateQuestion,
  requestOfClient,
  resourceOf,
  type S3Question,
} from '../../s3/index.js';
import { defineSchema, type SchemaOutput } from '../../../shared/encoding/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';
import { readPlain, validMembers } from '../sealed.js';
import { questionOf, questionSchema } from './access-question.js';
import { ldapName } from './ldap-names.js';

const bodySchema = defineSchema((v) =>
  v.fields({
    user: v.nullish(v.string()),
    group: v.nullish(v.string()),
    accessKey: v.nullish(v.string()),
    anonymous: v.nullish(v.boolean()),
    request: questionSchema(),
  }),
);

type Subject = Omit<SchemaOutput<typeof bodySchema>, 'request'>;

export async function simulatePolicy(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { request: described, ...subject } = validMembers(bodySchema, await readPlain(request));
  if (Object.values(subject).filter(Boolean).length !== 1)
    throw invalidArgument('Specify exactly one of user, group, accessKey and anonymous.');
  // Membership of an LDAP group, whose name is a DN and so contains `=`, gives a request the condition key aws:groups.
  // Membership of a built-in group does not, so simulate a request without that key, unless the caller has given values
  // for it.
  if (subject.group?.includes('=') === false)
    described.conditions = new Map([['aws:groups', []], ...(described.conditions ?? [])]);
  // Accept an ARN in place of the name of the bucket or KMS key, because that is how policies name a resource.
  const arn = described.action.startsWith('kms:') ? /^arn:minio:kms:::/ : /^arn:aws:s3:::/;
  const question = questionOf({ ...described, bucket: described.bucket.replace(arn, '') });
  const { action, bucket, key } = question;
  if (bucket !== '' && !action.startsWith('kms:') && !/^(?!arn:)[a-z\d][\w.:-]*[a-z\d]$/i.test(bucket))
    throw invalidArgument(
      `${JSON.stringify(shortened(bucket))} is not a bucket name. Specify BUCKET, BUCKET/KEY or arn:aws:s3:::BUCKET/KEY, without wildcards.`,
    );
  if (subject.anonymous && !action.startsWith('s3:')) throw invalidArgument('Only S3 requests can be anonymous.');
  const result = await requesterOf(context, request, subject).then(
    (who) => resultOn(context, request, who, question),
    (error: unknown): AccessResult => {
      if (!isStorageError(error, 'account-disabled', 'token-invalid')) throw error;
      return { decision: 'denied', cause: subject.group ? 'suspended' : 'credentials' };
    },
  );
  const cited = citedStatement(result);
  const isReadable = cited?.kind !== 'bucket' || (await request.permission.may('GetBucketPolicy', cited.name, ''));
  const statement = cited && { ...cited, document: isReadable ? cited.document : undefined };
  return {
    json: {
      allowed: result.decision === 'allowed',
      reason: explain(result, action, resourceOf(bucket, key)),
      ...(result.cause === undefined ? { statement } : { unmetStatement: statement }),
    },
  };
}

/** undefined for an anonymous request. Throws account-disabled, and the errors for unknown names. */
async function requesterOf(
  context: AdminContext,
  request: AdminRequest,
  { user, group, accessKey }: Subject,
): Promise<Requester | undefined> {
  if (!user && !group && !accessKey) return undefined;
  request.demand([user ? 'GetUser' : group ? 'GetGroup' : 'ListServiceAccounts']);
  const { authority, changes } = context;
  const directory = await changes.directory();
  if (group) {
    const inDirectory = await ldapName(context, 'group', group);
    if (inDirectory !== undefined) return plainRequester('', [inDirectory]);
    if (!knownGroup({ directory }, group).isEnabled)
      throw new StorageError('account-disabled', `The group ${group} is disabled`);
    return plainRequester('', [group]);
  }
  const { ldap } = authority.sources();
  if (user && user !== changes.root && !directory.users.has(user)) {
    const external = await ldap?.find(user);
    if (external === undefined) userOf({ directory, root: changes.root }, user);
    else return { ...plainRequester(external.user, external.groups), claims: external.claims };
  }
  const name = user || accessKey || '';
  const found = await findRequester(authority, name, { isLocal: true });
  if (found !== undefined) return found.who;
  throw accessKeyNotFound(name);
}

/**
 * Evaluates the simulated request. It comes from the caller's IP address, unless the conditions in `question` give
 * another one, and has no optional headers.
 */
async function resultOn(
  { authority, store, clock }: AdminContext,
  { message }: AdminRequest,
  who: Requester | undefined,
  question: S3Question,
): Promise<AccessResult> {
  const { action, bucket, given } = question;
  const sent = requestOfClient(clientOf(message));
  if (who !== undefined && !action.startsWith('s3:'))
    return new AuthorizationContext(sent, who, clock).evaluate(
      action,
      (conditionValues) => authority.evaluate(who, { action, bucket, key: '', conditionValues }),
      { given },
    );
  if (who === undefined && bucket === '') return { decision: 'open', cause: 'anonymous' };
  const buckets = async (): Promise<string[]> => (await store.listBuckets()).map(({ name }) => name);
  return evaluateQuestion(new Access(authority, store, clock).of(sent, undefined, who), question, buckets);
}
