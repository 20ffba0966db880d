/** Runs cases concurrently against two servers that they share. */
import { join } from 'node:path';
import { temporaryFolder } from '../folders.js';
import { ServerProcess } from '../servers/server-process.js';
import { describeCase, type Case } from './case.js';
import { runCase, type Result } from './run-case.js';

/** Most cases wait for a retry or a pause for longer than they compute. */
export const CONCURRENCY = 8;

const SERVER_ENV = {
  MTS_REQUEST_WORKERS: '2',
  MINIO_KMS_SECRET_KEY: `test:${Buffer.alloc(32, 1).toString('base64')}`,
};

export class Pool {
  private constructor(
    private readonly root: string & Disposable,
    private readonly servers: readonly [ServerProcess, ServerProcess],
  ) {}

  static async start(): Promise<Pool> {
    const root = temporaryFolder('transfers');
    const start = (name: string): Promise<ServerProcess> => ServerProcess.start([join(String(root), name)], SERVER_ENV);
    return new Pool(root, await Promise.all([start('one'), start('two')]));
  }

  get ports(): readonly [number, number] {
    return [this.servers[0].port, this.servers[1].port];
  }

  directory(name: string): string {
    return join(String(this.root), name);
  }

  run(spec: Case): Promise<Result> {
    return runCase(spec, this.ports, this.directory(`case-${spec.seed}`));
  }

  async stop(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.end('SIGKILL')));
    this.root[Symbol.dispose]();
  }
}

export function report(spec: Case, { problems, commands }: Result): string {
  return [
    `seed ${spec.seed}: ${describeCase(spec)}`,
    ...problems.slice(0, 6).map((problem) => `  ${problem}`),
    ...commands.map((command) => `    ${command}`),
    `  repeat: npx tsx test/support/transfers/run.ts ${spec.seed} 1`,
  ].join('\n');
}
