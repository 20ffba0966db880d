/** The memory that this process may use for the object data of its transfers. */
const MIB = 1024 * 1024;
export const MEMORY_BUDGET_BYTES_MIN = 16 * MIB;
/**
 * The cap on `workingMemory`. More would not speed up transfers, because one event loop cannot keep more data moving,
 * and memory that was used once stays resident.
 */
const WORKING_BYTES_MAX = 128 * MIB;

/** A server sets its own budget. Commands that open drives directly use this default. */
let budgetBytes = 256 * MIB;

export const memoryBudget = (): number => budgetBytes;

/**
 * The part of the budget for data that is actively being transferred. The rest of the budget holds downloaded data that
 * slow clients have yet to receive.
 */
export const workingMemory = (): number => Math.min(budgetBytes / 2, WORKING_BYTES_MAX);

export function setMemoryBudget(bytes: number): void {
  budgetBytes = Math.max(bytes, MEMORY_BUDGET_BYTES_MIN);
}
