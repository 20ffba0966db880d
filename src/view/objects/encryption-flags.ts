/** The flags that say how servers encrypt, or decrypt, objects. */
import { Flags } from '@oclif/core';
import { Encryption } from '../../client/index.js';

/** Of commands that read objects. */
export const readKeyFlags = {
  'enc-c': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description:
      'key of objects that are encrypted with their client’s (SSE-C): ALIAS/BUCKET/PREFIX=KEY, in base64 or as 64 hexadecimal digits; the environment variable MC_ENC_C takes several, with commas between',
  }),
};

/** Of commands that write objects. */
export const encryptionFlags = {
  ...readKeyFlags,
  'enc-s3': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: 'have the server encrypt what is stored under ALIAS/BUCKET/PREFIX (SSE-S3); MC_ENC_S3 takes several',
  }),
  'enc-kms': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description:
      'have the server encrypt it with a key of its KMS (SSE-KMS): ALIAS/BUCKET/PREFIX=KEYID; MC_ENC_KMS takes several',
  }),
};

/** What these flags and the environment say; undefined where neither says anything. Throws a UsageError. */
export function encryptionFrom(
  flags: Partial<Record<keyof typeof encryptionFlags, readonly string[] | undefined>>,
  environment: Readonly<Record<string, string | undefined>> = process.env,
): Encryption | undefined {
  const textsOf = (flag: keyof typeof encryptionFlags, variable: string): string[] => [
    ...(flags[flag] ?? []),
    ...(environment[variable] ?? '').split(',').filter((text) => text !== ''),
  ];
  const texts = {
    s3: textsOf('enc-s3', 'MC_ENC_S3'),
    kms: textsOf('enc-kms', 'MC_ENC_KMS'),
    customer: textsOf('enc-c', 'MC_ENC_C'),
  };
  return Object.values(texts).some((list) => list.length > 0) ? new Encryption(texts) : undefined;
}
