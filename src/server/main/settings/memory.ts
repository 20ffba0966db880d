/** MTS_MEMORY_BUDGET: how much memory a node may use for the object data of uploads and downloads in progress. */
import { formatSize, MEMORY_BUDGET_BYTES_MIN, parseSize, UsageError } from '../../../shared/base/index.js';

const NAME = 'MTS_MEMORY_BUDGET';
/** The default budget's share of the memory. Heaps, threads, connections and the page cache need the rest. */
const DEFAULT_SHARE = 1 / 6;

/**
 * The budget of each process of the node: an equal share of the node's budget. Throws a UsageError.
 * @param availableBytes the memory of the machine, or the limit of the container
 * @param workerCount 1 for a single process; otherwise the number of worker processes besides the main process
 */
export function processBudget(
  environment: Readonly<Record<string, string | undefined>>,
  availableBytes: number,
  workerCount: number,
): number {
  const processCount = workerCount === 1 ? 1 : workerCount + 1;
  const text = environment[NAME] ?? '';
  if (text === '' || text === 'auto') return Math.floor((availableBytes * DEFAULT_SHARE) / processCount);
  const bytes = parseSize(text, NAME);
  const leastBytes = MEMORY_BUDGET_BYTES_MIN * processCount;
  if (bytes < leastBytes)
    throw new UsageError(
      `${NAME} is ${text}, but each server process needs ${formatSize(MEMORY_BUDGET_BYTES_MIN)}`,
      `set it to at least ${formatSize(leastBytes)}${processCount > 1 ? ', or lower MTS_REQUEST_WORKERS' : ''}`,
    );
  if (bytes > availableBytes)
    throw new UsageError(
      `${NAME} is ${text}, but this machine or container has only ${formatSize(availableBytes)}`,
      'lower it, or unset it to use a sixth of the memory',
    );
  return Math.floor(bytes / processCount);
}
