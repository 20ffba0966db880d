// @module-tag long
/** mts as a client of hosted services, each imitated from its documentation. */
import { describe } from 'vitest';
import { everydayCommands } from '../../support/contracts/everyday-commands.js';
import {
  ALIBABA_OSS,
  AMAZON,
  BACKBLAZE_B2,
  CLOUDFLARE_R2,
  GOOGLE,
  startProvider,
} from '../../support/doubles/providers.js';

describe.each([
  ['Amazon S3', AMAZON, { hasTags: true, hasVersions: true }],
  ['Cloudflare R2', CLOUDFLARE_R2, { hasTags: false, hasVersions: false }],
  ['Backblaze B2', BACKBLAZE_B2, { hasTags: false, hasVersions: true }],
  ['Google Cloud Storage', GOOGLE, { hasTags: false, hasVersions: true }],
  ['Alibaba OSS', ALIBABA_OSS, { hasTags: true, hasVersions: true }],
] as const)('everyday commands against an imitation of %s', (_name, provider, features) =>
  everydayCommands(() => startProvider(provider), features),
);
