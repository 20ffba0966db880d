/** A real KES server, where MTS_KES names its binary. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { API_KEY, IDENTITY } from '../support/doubles/kes-server.js';
import { reservePort } from '../support/ports.js';
import { one } from '../support/fixtures/test-certificates.js';

export const KES = process.env['MTS_KES'];

export interface RealKes extends AsyncDisposable {
  /** The variables that make a server use this KES. */
  readonly env: Readonly<Record<string, string>>;
}

/** Starts a KES server that stores its keys in `folder`. */
export async function startKes(program: string, folder: string): Promise<RealKes> {
  const port = await reservePort();
  const at = (name: string): string => join(folder, name);
  mkdirSync(at('keys'), { recursive: true });
  writeFileSync(at('kes.crt'), one.cert);
  writeFileSync(at('kes.key'), one.key);
  const config = {
    version: 'v1',
    address: `127.0.0.1:${port}`,
    admin: { identity: IDENTITY },
    tls: { cert: at('kes.crt'), key: at('kes.key') },
    keystore: { fs: { path: at('keys') } },
  };
  // JSON is valid YAML, so KES can read this file.
  writeFileSync(at('kes.yml'), JSON.stringify(config));
  const child = spawn(program, ['server', '--config', at('kes.yml')], { stdio: 'ignore' });
  while (!(await isListening(port))) await sleep(50);
  return {
    env: {
      MINIO_KMS_KES_ENDPOINT: `https://127.0.0.1:${port}`,
      MINIO_KMS_KES_KEY_NAME: 'a-key',
      MINIO_KMS_KES_API_KEY: API_KEY,
      MINIO_KMS_KES_CAPATH: at('kes.crt'),
    },
    async [Symbol.asyncDispose]() {
      const ended = once(child, 'exit');
      child.kill();
      await ended;
    },
  };
}

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1', () => resolve(true));
    socket.on('connect', () => socket.destroy()).on('error', () => resolve(false));
  });
}
