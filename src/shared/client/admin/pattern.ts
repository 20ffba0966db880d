/** MinIO takes the file of `inspect` for a pattern. This one matches only the given path. */
export const literalPattern = (path: string): string => path.replace(/[*?[\]\\]/g, '[\\$&]');
