/** Runs the platform tests without the setup that the other test suites use, because that setup needs Linux. */
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    include: ['test/shared/platform/*.test.ts'],
    tags: [{ name: 'soak' }],
    testTimeout: 360_000,
    hookTimeout: 360_000,
  },
});
