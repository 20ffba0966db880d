/** The lifecycle rules, retention rules and policies of the tests of sites. */
export const EXPIRE_NONCURRENT =
  '<LifecycleConfiguration><Rule><ID>old</ID><Status>Enabled</Status><Filter></Filter><NoncurrentVersionExpiration>' +
  '<NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>';

export const retentionOf = (days: number | string): string =>
  '<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>' +
  `<Mode>GOVERNANCE</Mode><Days>${days}</Days></DefaultRetention></Rule></ObjectLockConfiguration>`;

export function publicPolicy(bucket: string, Sid = 'public'): string {
  const statement = { Sid, Effect: 'Allow', Principal: '*', Action: 's3:GetObject' };
  return JSON.stringify({ Version: '2012-10-17', Statement: [{ ...statement, Resource: `arn:aws:s3:::${bucket}/*` }] });
}

/** MinIO accepts this variable; mts refuses it in a new policy. */
export const oddPolicy = (bucket: string, more: object = {}): object => ({
  Version: '2012-10-17',
  Statement: [
    {
      Effect: 'Allow',
      Action: ['s3:GetObject'],
      Resource: [`arn:aws:s3:::${bucket}/\${aws:PrincipalTag/team}/*`],
      ...more,
    },
  ],
});
