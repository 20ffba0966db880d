/** Sources that change while a command runs. */
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { copies, hasRemoteSource, isLarge, receives, type Fault, type Operation, type Size } from '../case.js';
import type { Subject } from '../model.js';
import type { Scene } from '../scene.js';
import { Directory } from '../stores.js';
import { duringLocalCopy, isCommit, isUpload } from './moments.js';

/** A file is renamed over by a longer one (`replace`), or changed in place. `rewrite` keeps the size. */
type Change = 'replace' | 'rewrite' | 'append' | 'truncate' | 'delete';

/** Changes a source and records its new state. */
export async function change(scene: Scene, subject: Subject, kind: Change): Promise<void> {
  const { source, spec } = scene;
  const before = subject.latest;
  if (before === undefined) return;
  const random = scene.random.fork(`${subject.name} ${subject.states.length}`);
  const after = {
    replace: () => random.bytes(before.length + random.between(1, 9000)),
    rewrite: () => random.bytes(before.length),
    append: () => Buffer.concat([before, random.bytes(random.between(1, 9000))]),
    truncate: () => before.subarray(0, Math.floor(before.length * 0.8)),
    delete: () => undefined,
  }[kind]();
  subject.states.push(after);
  if (after === undefined) return source.remove(subject.source);
  if (!(source instanceof Directory) || kind === 'replace') return source.put(subject.source, after, spec.layout);
  // A reader cannot notice a write(2) that began before its first fstat(2), so the command does not run meanwhile.
  await scene.cli.suspended(() => {
    const path = source.argument(subject.source);
    if (kind === 'truncate') fs.truncateSync(path, after.length);
    else if (kind === 'append') fs.appendFileSync(path, after.subarray(before.length));
    else fs.writeFileSync(path, after, { flag: 'r+' });
    return Promise.resolve();
  });
}

/** `mirror` replaces the copy of an earlier state only with --overwrite. */
const overwriting: Fault['options'] = ({ command }) =>
  command === 'mirror' || command === 'watch' ? { hasOldTarget: true } : {};

/** All sources change when the first is about to be transferred: after the listing, and before most are opened. */
function beforeRead(kind: Change, sizes: Fault['sizes']): Fault {
  return {
    name: `${kind} of the source before it is read`,
    sizes: (operation) => operation.route !== 'local' && sizes(operation),
    options: (cell, random) => ({ ...overwriting!(cell, random), isPartial: false }),
    // An object that exists all the time is copied.
    mustSucceed: (spec) => kind !== 'delete' && receives(spec) && spec.isRecursive && spec.command !== 'mv',
    arm: (scene) => {
      let changing: Promise<unknown> | undefined;
      const changeAll = async (): Promise<void> => {
        for (const subject of scene.subjects) await change(scene, subject, kind);
      };
      if (copies(scene.spec)) scene.flags.push('--max-workers', '1');
      scene.rules.push(
        (exchange) =>
          (['get', 'copy', 'create'].includes(exchange.kind) || isUpload(exchange)) && {
            beforeRequest: () => (changing ??= changeAll()),
          },
      );
    },
  };
}

/** Each source changes after its first bytes have passed the proxy. Its other ranges are requested after that. */
function duringRead(kind: Change, sizes: Fault['sizes']): Fault {
  return {
    name: `${kind} of the source while it is read`,
    sizes: (operation) => operation.route !== 'server-copy' && sizes(operation),
    // Without a digest, only a condition on each request keeps two states apart.
    options: (cell, random) => ({ ...overwriting!(cell, random), layout: 'encrypted', isPartial: false }),
    mustSucceed: false,
    arm: (scene) => {
      const { spec } = scene;
      if (spec.route === 'local') return duringLocalCopy(scene, () => change(scene, scene.largest, kind));
      const initial = [...scene.subjects];
      const changed = new Map<Subject, Promise<unknown>>();
      // After a cut, the command continues or repeats a read that began before the change.
      const damage = !isLarge(spec) || spec.command === 'cat' ? 'cut' : undefined;
      scene.rules.push((exchange) => {
        const subject = scene.subjectOf(exchange);
        const isData = hasRemoteSource(spec) ? exchange.kind === 'get' : isUpload(exchange);
        if (!isData || subject === undefined || !initial.includes(subject) || !subject.latest?.length) return undefined;
        if (changed.has(subject)) return { beforeRequest: () => changed.get(subject)! };
        let done: (value: unknown) => void;
        changed.set(
          subject,
          Promise.race([new Promise((resolve) => (done = resolve)), sleep(5000, 0, { ref: false })]),
        );
        const body = {
          at: (length: number) => Math.min(length >> 1, 70_000),
          pause: () => change(scene, subject, kind).then(done),
          damage,
        } as const;
        return exchange.kind === 'get' ? { responseBody: body } : { requestBody: body };
      });
    },
  };
}

/** The source is busy, as a log or a status file is: it changes during every attempt to copy it. */
function continually(kind: Change, sizes: Fault['sizes']): Fault {
  return {
    name: `${kind} of the source whenever it is read`,
    sizes: (operation) => !['server-copy', 'local'].includes(operation.route) && sizes(operation),
    isForEachCommand: true,
    options: (cell, random) => ({ ...overwriting!(cell, random), isPartial: false }),
    mustSucceed: ({ command }) => kind === 'append' && command !== 'mv',
    arm: (scene) => {
      let changing: Promise<unknown> = Promise.resolve();
      scene.rules.push((exchange) => {
        const subject = scene.subjectOf(exchange);
        const isData = hasRemoteSource(scene.spec) ? exchange.kind === 'get' : isUpload(exchange);
        if (!isData || subject === undefined || !subject.latest?.length) return undefined;
        const next = (): Promise<unknown> => (changing = changing.then(() => change(scene, subject, kind)));
        return exchange.kind === 'get' ? { beforeResponse: next } : { beforeRequest: next };
      });
    },
  };
}

/** The source changes when its copy is complete, but before `mv` can know that. */
function afterCopy(kind: Change, sizes: Fault['sizes']): Fault {
  return {
    name: `${kind} of the source after it is copied`,
    sizes: (operation) => operation.command === 'mv' && operation.route !== 'local' && sizes(operation),
    mustSucceed: false,
    arm: (scene) => {
      scene.rules.push((exchange) => {
        // Ignore If-Match on DELETE, as MinIO does. Only a check just before the DELETE can then protect the new
        // object.
        if (exchange.kind === 'delete') return { editRequest: (_, headers) => delete headers['if-match'] };
        const subject = scene.subjectOf(exchange);
        const isLast = scene.spec.route === 'download' ? exchange.kind === 'get' : isCommit(exchange);
        if (!isLast || subject === undefined || !scene.isFirst(subject.name)) return undefined;
        return { beforeResponse: () => change(scene, subject, kind) };
      });
    },
  };
}

const ofFiles = (operation: Operation): boolean => copies(operation) && !hasRemoteSource(operation);
const reads = (operation: Operation): boolean => copies(operation) || receives(operation);
const when =
  (applies: (operation: Operation) => boolean, ...sizes: Size[]): Fault['sizes'] =>
  (operation) =>
    applies(operation) && sizes;

export const CHANGE_FAULTS: readonly Fault[] = [
  {
    ...beforeRead('replace', (operation) => reads(operation) && (ofFiles(operation) ? ['mixed', 'large'] : ['mixed'])),
    largeInCi: 'upload',
  },
  { ...beforeRead('rewrite', when(copies, 'mixed')), isMinor: true },
  { ...beforeRead('delete', when(copies, 'mixed')), isMinor: true },
  {
    ...duringRead('rewrite', (operation) =>
      operation.command === 'watch'
        ? operation.route === 'upload' && ['mixed']
        : reads(operation) && ['mixed', 'large'],
    ),
    largeInCi: 'download',
  },
  { ...duringRead('replace', when(copies, 'medium')), isMinor: true },
  duringRead('append', when(ofFiles, 'mixed')),
  duringRead('truncate', when(ofFiles, 'medium', 'large')),
  { ...duringRead('delete', when(reads, 'medium')), isMinor: true },
  { ...continually('append', when(ofFiles, 'mixed', 'large')), largeInCi: 'upload' },
  { ...continually('rewrite', when(copies, 'mixed')), isMinor: true },
  afterCopy('rewrite', () => ['mixed']),
  afterCopy('append', when(ofFiles, 'mixed')),
  afterCopy('replace', when(ofFiles, 'mixed')),
  {
    name: 'rewrite of the source after it is selected by age',
    sizes: (operation) => ['mv', 'rm'].includes(operation.command) && hasRemoteSource(operation) && ['mixed'],
    options: () => ({ isRecursive: true }),
    mustSucceed: false,
    arm: (scene) => {
      scene.flags.push('--older-than', '0s');
      scene.mayRefuse = true;
      const rewriteAll = async (): Promise<void> => {
        // HTTP dates have whole seconds.
        await sleep(2100);
        for (const subject of scene.subjects) {
          await change(scene, subject, 'replace');
          subject.isSelected = false;
        }
      };
      // Skip listings with max-keys=1, which only check whether a name exists.
      scene.rules.push(
        ({ kind, query }) =>
          kind === 'list' && query['max-keys'] !== '1' && scene.isFirst(kind) && { beforeResponse: rewriteAll },
      );
    },
  },
  {
    // Files, and objects on a server that ignores the condition, cannot be protected in this instant.
    name: 'rewrite of the source just before its DELETE',
    sizes: (operation) => operation.command === 'mv' && hasRemoteSource(operation) && ['mixed'],
    mustSucceed: false,
    arm: (scene) => {
      scene.rules.push((exchange) => {
        const subject = scene.subjectOf(exchange);
        if (exchange.kind !== 'delete' || subject === undefined || !scene.isFirst(subject.name)) return undefined;
        return { beforeRequest: () => change(scene, subject, 'rewrite') };
      });
    },
  },
];
