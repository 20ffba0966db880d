/** The status codes of SFTP version 3. */
export const STATUS = { ok: 0, eof: 1, missing: 2, denied: 3, failure: 4, malformed: 5, unsupported: 8 } as const;

type StatusName = keyof typeof STATUS;

export class SftpError extends Error {
  override readonly name = 'SftpError';

  /** @param s3Code the code of the S3 error that caused this error, if any */
  constructor(
    readonly status: StatusName,
    message: string,
    readonly s3Code?: string,
  ) {
    super(message);
  }
}

export const hasStatus = (error: unknown, ...names: readonly StatusName[]): boolean =>
  error instanceof SftpError && names.includes(error.status);

export const hasS3Code = (error: unknown, code: string): boolean => error instanceof SftpError && error.s3Code === code;

/** Undefined if the work fails with one of the statuses. */
export async function unlessStatus<T>(work: Promise<T>, ...names: readonly StatusName[]): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (hasStatus(error, ...names)) return undefined;
    throw error;
  }
}
