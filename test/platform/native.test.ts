/** `npm run test:platform` runs this on Windows and macOS. MTS_EXECUTABLE names an executable to test instead. */
import { describe } from 'vitest';
import { MTS } from '../e2e/server-process.js';
import { Host } from './host.js';
import { testPlatform } from './scenario.js';

const executable = process.env['MTS_EXECUTABLE'];
const mts = executable ? [executable] : [process.execPath, MTS];

describe(`on ${process.platform}`, { tags: ['soak'] }, () =>
  testPlatform(new Host({ platform: process.platform, mts, node: process.execPath })),
);
