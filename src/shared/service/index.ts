/**
 * service: the variables, files and command line with which a server is started. The server and the commands read them
 * with the same code, and so agree on their meaning.
 */
export { driveArguments, serverCommand, type ServerCommand } from './command-line.js';
export {
  DEFAULT_CREDENTIAL,
  keyFrom,
  missingFile,
  ROOT_VARIABLES,
  withFiles,
  type Environment,
} from './environment.js';
export {
  findServiceFile,
  SERVICE_FILE_BYTES_MAX,
  variablesIn,
  withEnvironmentFile,
  type ReadFile,
  type ServiceFile,
} from './service-files.js';
export { splitWords, wordsOf } from './words.js';
