/** The server-side encryption flags. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { Encryption } from '../../../shared/client/index.js';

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

/**
 * The encryption options from the flags and the environment; undefined if there are none. Throws a UsageError, also for
 * a flag whose prefix matches none of the command's `paths`. The MC_ENC_* variables are not checked in that way,
 * because they are set once for commands on many paths.
 */
export function encryptionFrom(
  flags: Partial<Record<keyof typeof encryptionFlags, readonly string[] | undefined>>,
  paths: readonly string[],
): Encryption | undefined {
  const { 'enc-s3': s3 = [], 'enc-kms': kms = [], 'enc-c': customer = [] } = flags;
  const [unmatched] = new Encryption({ s3, kms, customer }).unmatched(paths);
  if (unmatched !== undefined)
    throw new UsageError(
      `The encryption prefix \`${unmatched}\` matches no argument.`,
      'Specify it as ALIAS/BUCKET/PREFIX, like the source or target.',
    );
  const listIn = (variable: string): string[] => (process.env[variable] ?? '').split(',').filter((text) => text !== '');
  const texts = {
    s3: [...s3, ...listIn('MC_ENC_S3')],
    kms: [...kms, ...listIn('MC_ENC_KMS')],
    customer: [...customer, ...listIn('MC_ENC_C')],
  };
  return Object.values(texts).some((list) => list.length > 0) ? new Encryption(texts) : undefined;
}
