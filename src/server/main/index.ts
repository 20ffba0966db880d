/**
 * main: assembles the modules into `mts server`, `startServer` and the health probes. It decides the startup and
 * shutdown order, and nothing about objects.
 */
export { runServer } from './process/run-server.js';
export { parseConfigFile } from './settings/environment.js';
export { driveArguments, givenVariables, withFiles, wordsOf } from './settings/index.js';
export { driveOptions } from './settings/root-drive.js';
export { startServer, type RunningServer, type StartServerOptions } from './start-server.js';
