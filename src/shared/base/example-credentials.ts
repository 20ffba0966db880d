/** Root credentials that /etc/default/mts has contained as an example. The server refuses either word as its password. */
export const EXAMPLE_CREDENTIALS = { accessKey: 'change-me', secretKey: 'change-me-too' } as const;
