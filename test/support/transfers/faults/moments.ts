/** The points in a transfer at which a fault can act. */
import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { isLarge } from '../case.js';
import type { BodyFault, Exchange } from '../proxy.js';
import type { Scene } from '../scene.js';
import { Directory } from '../stores.js';

export const isUpload = ({ kind }: Exchange): boolean => kind === 'put' || kind === 'part';

/** The request replaces the target. */
export const isCommit = ({ kind }: Exchange): boolean => kind === 'put' || kind === 'copy' || kind === 'complete';

export const errorResponse = (status: number, code: string): { status: number; body: string } => ({
  status,
  body: `<Error><Code>${code}</Code><Message>Injected by the test.</Message></Error>`,
});

/** An offset in a body: mostly somewhere inside, and sometimes the first or the last byte. */
export function anywhere(scene: Scene, { key }: Exchange): BodyFault['at'] {
  const random = scene.random.fork(`offset ${key} ${scene.count(`offset ${key}`)}`);
  return (length) => (random.chance(0.8) ? random.between(0, length - 1) : random.pick([0, length - 1]));
}

/**
 * Runs `action` while the transfer of the largest file is incomplete. The rest of the command proceeds first, so that a
 * large transfer has finished parts. `damage` applies to the held request afterwards.
 */
export function midway(scene: Scene, action: () => Promise<void>, damage?: 'cut'): void {
  const { spec, largest, random } = scene;
  const pause = async (): Promise<void> => {
    await scene.quiet();
    scene.hasStruck = true;
    await action();
  };
  if (spec.command === 'pipe') {
    scene.duringInput = pause;
  } else if (spec.route === 'local') {
    duringLocalCopy(scene, action);
  } else {
    const held = isLarge(spec) && spec.route !== 'server-copy' && spec.command !== 'cat' ? random.between(1, 2) : 1;
    const body = { at: (length: number) => Math.floor(length * 0.6), pause, damage };
    scene.rules.push((exchange) => {
      const isData =
        spec.route === 'download' ? exchange.kind === 'get' : isUpload(exchange) || exchange.kind === 'copy';
      if (!isData || scene.subjectOf(exchange) !== largest || scene.count('midway') !== held) return undefined;
      if (exchange.kind === 'copy') return { beforeResponse: pause };
      return exchange.kind === 'get' ? { responseBody: body } : { requestBody: body };
    });
  }
}

/** No proxy sees a local copy. It is slowed down to take a second, and stopped a while after its temporary file appears. */
export function duringLocalCopy(scene: Scene, action: () => Promise<void>): void {
  const { largest, target } = scene;
  if (!(target instanceof Directory)) throw new Error('the target is not local');
  const size = largest.latest!.length;
  const known = new Set([...scene.subjects.map((subject) => subject.target), ...scene.bystanders.target.keys()]);
  const inode = (): number | undefined => statSync(target.argument(largest.target), { throwIfNoEntry: false })?.ino;
  scene.flags.push('--limit-download', String(size));
  scene.alongside = async () => {
    const before = inode();
    while (scene.cli.status === undefined && target.names().every((name) => known.has(name))) await sleep(40);
    await sleep(300);
    await scene.cli.suspended(async () => {
      await sleep(20);
      // After the rename, `mv` may be between its last check and unlink(2), which takes no condition.
      if (inode() !== before || scene.cli.status !== undefined) return;
      scene.hasStruck = true;
      await action();
    });
  };
}
