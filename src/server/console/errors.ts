/** Errors of the console's own API. All others come from the S3 and admin handlers that it calls. */

export const CONSOLE_ERRORS = {
  SessionMissing: { status: 401, message: 'You are not logged in.' },
  SessionEnded: { status: 401, message: 'The session has expired. Log in again.' },
  CredentialsInvalid: { status: 403, message: 'Invalid access key or secret key.' },
  PasswordIncorrect: { status: 403, message: 'The current password is incorrect.' },
  LoginRefused: { status: 403, message: 'The login was refused.' },
  LoginSlowed: { status: 429, message: 'Too many failed login attempts. Try again later.' },
  OriginRefused: {
    status: 403,
    message:
      'Cross-origin request rejected. Behind a reverse proxy, forward the Host header or set MINIO_BROWSER_REDIRECT_URL.',
  },
  CallMalformed: { status: 400, message: 'The console request is malformed.' },
  CallUnknown: { status: 404, message: 'Unknown console API endpoint.' },
} as const;

export type ConsoleErrorCode = keyof typeof CONSOLE_ERRORS;

export class ConsoleError extends Error {
  override readonly name = 'ConsoleError';
  readonly status: number;

  /** @param message replaces the default message of the code */
  constructor(
    readonly code: ConsoleErrorCode,
    message?: string,
  ) {
    super(message ?? CONSOLE_ERRORS[code].message);
    this.status = CONSOLE_ERRORS[code].status;
  }
}
