/** Types of thread-pool.js, for its test. */
export declare function threadPoolSize(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
  tasksMax?: number,
): number;

export declare function sizeThreadPool(
  argv: readonly string[],
  environment: Record<string, unknown>,
  tasksMax?: number,
): void;
