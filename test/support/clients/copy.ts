/** Runs single copies in the test's process. */
import type { S3 } from '../../../src/shared/client/index.js';
import { transferContext, type TransferContext } from '../../../src/cli/operations/transfer/context.js';
import { copyItem, type CopyOptions } from '../../../src/cli/operations/transfer/copy-item.js';
import type { CopyItem } from '../../../src/cli/operations/transfer/copy-plan.js';
import type { Location } from '../../../src/cli/operations/transfer/location.js';
import type { Evidence } from '../../../src/cli/operations/transfer/transfer.js';

export const local = (text: string): Location => ({ kind: 'local', text });

export const remote = (s3: S3, key: string, alias = 'x', bucket = 'bucket'): Location => ({
  kind: 'remote',
  text: `${alias}/${bucket}/${key}`,
  alias,
  s3,
  bucket,
  key,
});

export const contextIn = (configDir: string, own: Partial<TransferContext> = {}): TransferContext => ({
  ...transferContext(configDir, new AbortController().signal, { retry: { attempts: 2, firstMs: 1, maxMs: 1 } }),
  ...own,
});

interface CopyChoices extends Partial<CopyOptions> {
  readonly planned?: Partial<CopyItem>;
  readonly onBytes?: (count: number) => void;
}

export function copy(
  source: Location,
  target: Location,
  context: TransferContext,
  { planned, onBytes = () => {}, ...options }: CopyChoices = {},
): Promise<Evidence | undefined> {
  const item = { source, target, etag: '', sizeBytes: undefined, modifiedMs: undefined, ...planned };
  return copyItem(item, { metadata: {}, isPreserving: false, isMove: false, ...options }, context, onBytes);
}
