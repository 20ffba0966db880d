/**
 * MinIO treats the `file` parameter of the `inspect-data` admin call as a glob pattern. Returns a pattern in which the
 * wildcard characters are escaped, so that it matches only `path`.
 */
export const literalPattern = (path: string): string => path.replace(/[*?[\]\\]/g, '[\\$&]');
