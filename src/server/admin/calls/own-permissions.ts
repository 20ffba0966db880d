/** What the requester may do, so that the console offers nothing else: `mts/permissions` and `mts/folders`. */
import { clientOf } from '../../../shared/net/index.js';
import {
  denialByBucket,
  EvaluationBudget,
  keyName,
  originOfKey,
  parseBucketDenials,
  principalNames,
  ROOT_RESULT,
  type AccessResult,
  type ConditionValues,
} from '../../../shared/policy/index.js';
import {
  AuthorizationContext,
  evaluateQuestion,
  namedFolders,
  requestOfClient,
  sampleBuckets,
  sampleKeys,
  usableFolders,
} from '../../s3/index.js';
import { defineSchema, type SchemaOutput } from '../../../shared/encoding/index.js';
import type { AdminContext, AdminRequest, AdminResponse } from '../context.js';
import { invalidArgument } from '../errors.js';
import { readPlain, requiredParameter, validMembers } from '../sealed.js';
import { questionOf, questionSchema } from './access-question.js';

const QUESTIONS_MAX = 200;
/**
 * A question with `isAnyName` is answered by trying sample names for a key or bucket. This limits the sample names of
 * all questions in one call together.
 */
const SAMPLES_MAX = 2000;

const bodySchema = defineSchema((v) =>
  v.fields({
    questions: v.pipe(
      v.array(
        v.fields({
          request: questionSchema(),
          /**
           * Asks whether the request is allowed for at least one new name in the folder that `key` names. For
           * CreateBucket, asks whether the user may create at least one bucket.
           */
          isAnyName: v.nullish(v.boolean(), false),
        }),
      ),
      v.check((list) => list.length <= QUESTIONS_MAX, `expected at most ${QUESTIONS_MAX} questions`),
    ),
    /** A bucket policy that is not stored yet. The response then says which of the requests it would deny. */
    bucketPolicy: v.optional(v.unknown()),
  }),
);

type Described = SchemaOutput<typeof questionSchema>;

/**
 * The console asks about these actions before the user has filled in the form with tags or object lock settings, so the
 * values of the condition keys in FORM_KEYS are not known yet. A refusal that depends on those keys therefore counts as
 * possibly allowed.
 */
const FORM_ACTIONS = /^s3:PutObject(?:Tagging|Retention|LegalHold)$/;
const FORM_KEYS = /^s3:(?:RequestObjectTag|object-lock-)/;

function isPossible(action: string, { decision, by }: AccessResult): boolean {
  if (decision === 'allowed') return true;
  const conditions = by?.unmet ? [by.unmet] : (by?.statement.conditions ?? []);
  return FORM_ACTIONS.test(action) && conditions.some(({ key }) => FORM_KEYS.test(key));
}

/**
 * Which requests a proposed bucket policy would deny. It reveals nothing about stored policies. Throws policy-invalid.
 */
function deniedBy(
  document: unknown,
  { authority, clock }: AdminContext,
  { who, message }: AdminRequest,
  requests: readonly Described[],
): boolean[] {
  const policy = parseBucketDenials(document);
  const context = new AuthorizationContext(requestOfClient(clientOf(message)), who, clock);
  const [names, budget] = [principalNames(who), new EvaluationBudget()];
  const isExempt = who.isOwner || authority.policyRules === 'minio';
  return requests.map(questionOf).map(({ action, bucket, key }) => {
    const decide = (conditionValues: ConditionValues): AccessResult =>
      denialByBucket(policy, names, { action, bucket, key, conditionValues, budget }) ?? ROOT_RESULT;
    return !isExempt && context.evaluate(action, decide).decision === 'denied';
  });
}

export async function ownPermissions(context: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { store } = context;
  const { questions, bucketPolicy } = validMembers(bodySchema, await readPlain(request));
  const { permission } = request;
  const paths = questions.some(({ isAnyName }) => isAnyName) ? permission.grantedPaths() : [];
  let existing: Promise<string[]> | undefined;
  const buckets = (): Promise<string[]> =>
    (existing ??= store.listBuckets().then((all) => all.map(({ name }) => name)));
  const samplesOf = async (described: Described): Promise<readonly Described[]> => {
    if (described.action !== 's3:CreateBucket')
      return sampleKeys(paths, described.bucket, described.key).map((key) => ({ ...described, key }));
    const taken = new Set(await buckets());
    return sampleBuckets(paths).flatMap((bucket) => (taken.has(bucket) ? [] : { ...described, bucket }));
  };
  const isAllowed = async (described: Described): Promise<boolean> => {
    const question = questionOf(described);
    const [family, name = ''] = question.action.split(':');
    if (family !== 's3') return request.may(`${family === 'kms' ? family : 'admin'}:${name}`, question.bucket);
    return isPossible(question.action, await evaluateQuestion(permission, question, buckets));
  };
  const allowed: boolean[] = [];
  const samplesEach = Math.floor(SAMPLES_MAX / questions.length);
  for (const { request: described, isAnyName } of questions) {
    // Accept only the condition keys whose values a client chooses in a real request, such as `s3:prefix`. With others,
    // such as `aws:SourceIp`, a user could probe the conditions of policies that they may not read.
    for (const key of described.conditions?.keys() ?? [])
      if (originOfKey(keyName(key)) !== 'request') throw invalidArgument('Only the keys of a request can be given.');
    let isFound = false;
    for (const sample of isAnyName ? (await samplesOf(described)).slice(0, samplesEach) : [described])
      isFound ||= await isAllowed(sample);
    allowed.push(isFound);
  }
  const requests = questions.map((question) => question.request);
  const denied = bucketPolicy === undefined ? undefined : deniedBy(bucketPolicy, context, request, requests);
  return { json: { allowed, ...(denied && { denied }) } };
}

/**
 * The folders that the user's policies name. `prefixes` are those directly in `prefix`, which belong in its listing
 * beside the common prefixes. `folders` are those at any depth that the user can open or upload to.
 */
export async function ownFolders(_: AdminContext, request: AdminRequest): Promise<AdminResponse> {
  const { permission, query } = request;
  const [bucket, prefix] = [requiredParameter(request, 'bucket'), query.get('prefix') ?? ''];
  const folders: string[] = [];
  const paths = permission.grantedPaths();
  for await (const { folder } of usableFolders(permission, paths, bucket, prefix)) folders.push(folder);
  const parent = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const prefixes = namedFolders(paths, `${bucket}/${parent}`).map((name) => `${parent}${name}/`);
  return { json: { folders: folders.sort(), prefixes: prefixes.filter((one) => one.startsWith(prefix)).sort() } };
}
