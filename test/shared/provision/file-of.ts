/** Provisioning files for tests. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readProvisioningFile, type ProvisioningFile } from '../../../src/shared/provision/index.js';
import { temporaryFolder } from '../../support/folders.js';

export async function fileOf(content: object, variables: Record<string, string> = {}): Promise<ProvisioningFile> {
  using folder = temporaryFolder('provisioning-file');
  const path = join(String(folder), 'storage.json');
  writeFileSync(path, JSON.stringify(content));
  return await readProvisioningFile(path, variables);
}

/** A statement with one action, for all buckets. */
export const statement = (Effect: 'Allow' | 'Deny', action: string, more: object = {}): object => ({
  Effect,
  Action: [action],
  ...(action.startsWith('s3:') && { Resource: ['arn:aws:s3:::*'] }),
  ...more,
});

export const policyOf = (...Statement: readonly object[]): object => ({ Version: '2012-10-17', Statement });
