/**
 * main: assembles the modules into `mts server`, `startServer` and the health probes. It decides the order of startup
 * and shutdown, and contains no logic for storing objects.
 */
export { runServer } from './process/run-server.js';
export { findServers, refuseRunningMinio } from './running/find-servers.js';
export { serverSetup, type ServerSetup } from './running/server-setup.js';
export { givenVariables, withFiles, wordsOf } from './settings/index.js';
export { startServer, type RunningServer, type StartServerOptions } from './start-server.js';
