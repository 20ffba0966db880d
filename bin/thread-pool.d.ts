/** Types of thread-pool.js, for its test. */
export declare function threadPoolSize(
  args: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
  tasksMax?: number,
): number;
