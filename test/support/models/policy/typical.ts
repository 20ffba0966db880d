/** Policies of the kinds that restricted users commonly have, for the user `ada` and the bucket `files`. */
const statement = (Effect: string, actions: string, resources: string, Condition?: object): object => ({
  Effect,
  Action: actions.split(' ').map((name) => `s3:${name}`),
  Resource: resources.split(' ').map((name) => `arn:aws:s3:::${name}`),
  ...(Condition && { Condition }),
});

const WHOLE_BUCKET = statement('Allow', '*', 'files files/*');

export const TYPICAL_POLICIES: Readonly<Record<string, readonly object[]>> = {
  'home folder': [
    statement('Allow', 'ListBucket', 'files', { StringEquals: { 's3:prefix': [''], 's3:delimiter': ['/'] } }),
    statement('Allow', 'ListBucket', 'files', { StringLike: { 's3:prefix': ['${aws:username}/*'] } }),
    statement('Allow', '*', 'files/${aws:username}/*'),
  ],
  'home folder without a view of the bucket': [
    statement('Allow', 'ListBucket', 'files', { StringLike: { 's3:prefix': ['${aws:username}/*'] } }),
    statement('Allow', 'GetObject PutObject DeleteObject', 'files/${aws:username}/*'),
  ],
  'read-only prefix': [statement('Allow', 'ListBucket', 'files'), statement('Allow', 'GetObject', 'files/shared/*')],
  'upload only': [statement('Allow', 'PutObject', 'files/shared/*')],
  'uploads of text files': [statement('Allow', 'ListBucket', 'files'), statement('Allow', 'PutObject', 'files/*.txt')],
  'one bucket': [WHOLE_BUCKET],
  'Deny on deletion': [WHOLE_BUCKET, statement('Deny', 'DeleteObject DeleteBucket', 'files files/*')],
  'Deny on versions': [
    WHOLE_BUCKET,
    statement('Deny', 'DeleteObjectVersion GetObjectVersion PutBucketVersioning', 'files files/*'),
  ],
  'objects with a tag': [
    statement('Allow', 'ListBucket', 'files'),
    statement('Allow', '*', 'files/*', { StringEquals: { 's3:ExistingObjectTag/folder': ['shared'] } }),
  ],
  'own buckets': [statement('Allow', 'ListAllMyBuckets', '*'), statement('Allow', '*', '${aws:username}-*')],
};
