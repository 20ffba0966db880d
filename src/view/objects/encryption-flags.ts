/** The server-side encryption flags. */
import { Flags } from '@oclif/core';
import { Encryption } from '../../client/index.js';

/** For commands that read objects. */
export const readKeyFlags = {
  'enc-c': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description:
      'SSE-C key: ALIAS/BUCKET/PREFIX=KEY, in base64 or as 64 hexadecimal digits; the environment variable ' +
      'MC_ENC_C accepts a comma-separated list',
  }),
};

/** For commands that write objects. */
export const encryptionFlags = {
  ...readKeyFlags,
  'enc-s3': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: 'encrypt objects stored under ALIAS/BUCKET/PREFIX with SSE-S3; MC_ENC_S3 accepts a list',
  }),
  'enc-kms': Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    description: 'encrypt objects with SSE-KMS: ALIAS/BUCKET/PREFIX=KEYID; MC_ENC_KMS accepts a list',
  }),
};

/** The encryption options from the flags and the environment; undefined if there are none. Throws a UsageError. */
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
