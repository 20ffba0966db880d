/** True in `npm run test:soak`, which runs the seeded tests at full depth. */
export const IS_SOAK: boolean = process.env['MTS_TEST_SOAK'] === '1';

/** The number of seeds, rounds or cases of a test: `usual` in CI, `soak` in `npm run test:soak`. */
export const scaled = (usual: number, soak: number): number => (IS_SOAK ? soak : usual);

/** The variants of a test: `usual` in CI, and also `more` in `npm run test:soak`. */
export const sampled = <const T>(usual: readonly T[], more: readonly T[]): T[] => [...usual, ...(IS_SOAK ? more : [])];
