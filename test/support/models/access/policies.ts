/** Generated policies for the requests of one round: they name the actions that those requests need. */
import type { ReferenceStatement } from '../policy/aws-reference.js';
import { S3 } from '../policy/oracle.js';

export interface Policies {
  readonly user: readonly ReferenceStatement[];
  readonly group: readonly ReferenceStatement[];
  /** The session policy of the user's access key and temporary credentials. */
  readonly session: readonly ReferenceStatement[];
  /** The bucket policy of `docs`. */
  readonly bucket: readonly ReferenceStatement[];
}

export const USER = 'ada';
export const ACCESS_KEY = 'key-of-ada';
/** Stands for the user's current temporary credentials. */
export const TEMPORARY = 'temporary';
export const EVERYTHING: ReferenceStatement = { Effect: 'Allow', Action: ['s3:*'], Resource: [`${S3}*`] };

/** The requesters that each principal of a Deny names. */
export const PRINCIPALS: Readonly<Record<string, readonly string[]>> = {
  '*': ['', USER, ACCESS_KEY, TEMPORARY],
  [USER]: [USER, ACCESS_KEY, TEMPORARY],
  [ACCESS_KEY]: [ACCESS_KEY],
  [`arn:aws:iam::111122223333:user/${USER}`]: [USER, ACCESS_KEY, TEMPORARY],
  [`arn:aws:iam::111122223333:user/staff/${USER}`]: [USER, ACCESS_KEY, TEMPORARY],
  'arn:aws:iam::111122223333:root': [USER, ACCESS_KEY, TEMPORARY],
  'arn:aws:iam::111122223333:user/bob': [],
};

const PATTERNS = ['s3:*', 's3:*', 's3:*', 's3:Get*', 's3:Put*', 's3:List*', 's3:Delete*', 's3:*Object'];
const RESOURCES = [
  ['*'],
  ['docs', 'docs/*'],
  ['docs', 'docs/*'],
  ['docs/*'],
  ['*-prod', '*-prod/*'],
  ['docs', 'docs/${aws:username}/*'],
  ['*/${aws:username}/*'],
  ['docs', 'docs/dir/*', 'docs/adam/*'],
].map((names) => names.map((name) => S3 + name));
const STRINGS = ['StringEquals', 'StringNotEquals', 'StringLike'];
const CONDITIONS: readonly (readonly [key: string, operators: readonly string[], value: string])[] = [
  ['s3:ExistingObjectTag/class', STRINGS, 'open'],
  ['s3:ExistingObjectTag/class', STRINGS, 'secret'],
  ['s3:RequestObjectTag/class', STRINGS, 'open'],
  ['s3:x-amz-server-side-encryption', STRINGS, 'AES256'],
  ['s3:x-amz-server-side-encryption', ['Null'], 'true'],
  ['s3:prefix', STRINGS, '${aws:username}/'],
  ['s3:object-lock-mode', STRINGS, 'GOVERNANCE'],
  ['s3:object-lock-legal-hold', STRINGS, 'OFF'],
  ['aws:username', STRINGS, USER],
  ['aws:SourceIp', ['IpAddress', 'NotIpAddress'], '127.0.0.0/8'],
];

/** @param isAccepted whether the server stores a statement; others are generated again */
export function generatePolicies(
  next: () => number,
  actions: readonly string[],
  isAccepted: (statement: ReferenceStatement, bucket?: string) => boolean,
): Policies {
  const pick = <T>(list: readonly T[]): T => list[Math.floor(next() * list.length)]!;
  const statement = (Effect: 'Allow' | 'Deny', principal?: string): ReferenceStatement => {
    const [key, operators, value] = pick(CONDITIONS);
    const condition = next() < 0.55 && { Condition: { [pick(operators)]: { [key]: [value] } } };
    for (;;) {
      const made = {
        Effect,
        ...(principal && { Principal: { AWS: [principal] } }),
        [next() < 0.1 ? 'NotAction' : 'Action']:
          next() < 0.5 ? [pick(PATTERNS)] : [...new Set([pick(actions), pick(actions), pick(actions)])],
        [next() < 0.1 ? 'NotResource' : 'Resource']: pick(RESOURCES),
        ...condition,
      };
      if (isAccepted(made, principal && 'docs')) return made;
    }
  };
  const policy = (): ReferenceStatement[] =>
    pick([
      () => [EVERYTHING],
      () => [EVERYTHING, statement('Deny')],
      () => [statement('Allow'), statement('Allow')],
      () => [statement('Allow'), statement('Allow'), statement('Allow'), statement('Deny')],
    ])();
  return {
    user: policy(),
    group: [statement(next() < 0.7 ? 'Allow' : 'Deny')],
    session: policy(),
    bucket: [statement('Allow', '*'), ...(next() < 0.6 ? [statement('Deny', pick(Object.keys(PRINCIPALS)))] : [])],
  };
}
