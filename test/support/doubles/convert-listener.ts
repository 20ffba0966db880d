import type { ConvertListener } from '../../../src/cli/offline/index.js';
import { TransferTotals } from '../../../src/cli/operations/index.js';

/** @param onVersion called after each version */
export function convertListener(onVersion?: () => void): ConvertListener {
  const progress = new TransferTotals();
  if (onVersion !== undefined) progress.settle = onVersion;
  return { progress, onFailure: () => undefined, onDifference: () => undefined };
}
