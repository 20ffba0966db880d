/** mts as a client of MinIO. */
import { everydayCommands } from '../support/contracts/everyday-commands.js';
import { temporaryFolder } from '../support/folders.js';
import { NO_MINIO_CONSOLE, ServerProcess } from '../support/servers/server-process.js';
import { MINIO } from './servers.js';

everydayCommands(
  async () => {
    const folder = temporaryFolder('everyday-minio');
    const env = { ...NO_MINIO_CONSOLE, MINIO_CI_CD: '1' };
    const server = await ServerProcess.start([String(folder)], env, { program: MINIO });
    const stop = (): Promise<unknown> => server.end().finally(() => folder[Symbol.dispose]());
    return { port: Number(new URL(server.url).port), [Symbol.asyncDispose]: async () => void (await stop()) };
  },
  { hasTags: true, hasVersions: true },
);
