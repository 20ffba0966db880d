/** `npm run test:platform` runs this on Windows and macOS. MTS_EXECUTABLE names an executable to test instead. */
import { describe } from 'vitest';
import { MTS_COMMAND } from '../../support/servers/server-process.js';
import { Host } from '../../support/release/host.js';
import { testPlatform } from '../../support/contracts/platform.js';

describe(`on ${process.platform}`, { tags: ['soak'] }, () =>
  testPlatform(new Host({ platform: process.platform, mts: MTS_COMMAND, node: process.execPath })),
);
