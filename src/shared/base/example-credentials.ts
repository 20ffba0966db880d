/** The root credentials in deploy/mts.default, which the server and `mts doctor` warn about. */
export const EXAMPLE_CREDENTIALS = { accessKey: 'change-me', secretKey: 'change-me-too' } as const;
