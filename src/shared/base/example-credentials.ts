/** The published example credentials of /etc/default/mts. The server refuses either value as its root password. */
export const EXAMPLE_CREDENTIALS = { accessKey: 'change-me', secretKey: 'change-me-too' } as const;
