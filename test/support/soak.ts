/** True in `npm run test:soak`, which runs the seeded tests at full depth. */
export const IS_SOAK: boolean = process.env['MTS_TEST_SOAK'] === '1';

/** The number of seeds, rounds or cases of a test: `usual` in CI, `soak` in `npm run test:soak`. */
export const scaled = (usual: number, soak: number): number => (IS_SOAK ? soak : usual);

/** The environment of servers whose test is not about requests: one process in CI, request workers in the soak suite. */
export const ONE_PROCESS_IN_CI: Readonly<Record<string, string>> = IS_SOAK ? {} : { MTS_REQUEST_WORKERS: '1' };
