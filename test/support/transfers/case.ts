/** The description of one case. */
import type { Random } from './random.js';
import type { Scene } from './scene.js';

/** `watch` is `mirror --watch`. */
export type Command = 'cp' | 'mv' | 'mirror' | 'watch' | 'cat' | 'head' | 'pipe' | 'rm';

/** `cat`, `head` and `rm` of objects count as `download`, and `pipe` to an object as `upload`. */
export type Route = 'upload' | 'download' | 'relay' | 'server-copy' | 'local';

/**
 * `tiny`, `medium`, `large` (just above the part size) and `huge` are one file. `mixed` has an empty file, a tiny one, one
 * at the limit for small files and a medium one. `many` has more files than a command needs connections.
 */
export type Size = 'tiny' | 'medium' | 'mixed' | 'many' | 'large' | 'huge';

/** How a source object is stored. `encrypted` has no digest that a client can compute; `checksum` has only a SHA-256. */
export type Layout = 'single' | 'equal-parts' | 'unequal-parts' | 'encrypted' | 'checksum' | 'gzip';

export interface Operation {
  readonly command: Command;
  readonly route: Route;
}

export interface Cell extends Operation {
  readonly size: Size;
  readonly fault: Fault;
}

/** The options of a case. The seed chooses those that the fault does not set. */
export interface Options {
  /** The command names a directory or prefix, instead of each file. */
  readonly isRecursive: boolean;
  readonly layout: Layout;
  readonly isVersioned: boolean;
  /** Over TLS, the signature does not cover a streamed body. */
  readonly isTls: boolean;
  /** The targets exist, with other content. */
  readonly hasOldTarget: boolean;
  /** `mirror --remove`. */
  readonly isRemoving: boolean;
  /** `cat --offset` or `--tail`. */
  readonly isPartial: boolean;
  readonly flags: readonly string[];
}

export interface Case extends Cell, Options {
  readonly seed: number;
}

export interface Fault {
  readonly name: string;
  /** The file sizes with which this fault is tested for the operation, or false if the fault does not apply to it. */
  sizes(operation: Operation): readonly Size[] | false;
  /** Large files cost too much for CI, except on this route of `cp`, `mv` and `mirror`, or with this other command. */
  readonly largeInCi?: Route | Command;
  /**
   * Other faults reach most of the same code, so CI runs only one of this fault's smaller cases instead of every 28th.
   */
  readonly isMinor?: boolean;
  /** A round runs each of `cp`, `mv` and `mirror` on every route, instead of one of them in turn. */
  readonly isForEachCommand?: boolean;
  readonly restartsProxy?: boolean;
  options?(cell: Cell, random: Random): Partial<Options>;
  /** Whether the command has to exit with 0 in spite of the fault. */
  readonly mustSucceed: boolean | ((spec: Case) => boolean);
  /** Prepares the fault, after the files exist and before the command starts. */
  arm(scene: Scene): void | Promise<void>;
}

export const copies = ({ command }: Operation): boolean => ['cp', 'mv', 'mirror'].includes(command);
export const prints = ({ command }: Operation): boolean => command === 'cat' || command === 'head';
export const hasRemoteSource = ({ route }: Operation): boolean => route !== 'upload' && route !== 'local';
export const hasRemoteTarget = ({ route }: Operation): boolean => route !== 'download' && route !== 'local';
export const isLarge = ({ size }: Cell): boolean => size === 'large' || size === 'huge';

/** The content passes through the proxy from a server to the command. */
export const receives = (operation: Operation): boolean =>
  (copies(operation) || operation.command === 'cat') && ['download', 'relay'].includes(operation.route);

/** The content passes through the proxy from the command to a server. */
export const sends = (operation: Operation): boolean =>
  (copies(operation) || operation.command === 'pipe') && ['upload', 'relay'].includes(operation.route);

export function describeCase(spec: Case): string {
  const traits = [
    hasRemoteSource(spec) && spec.layout,
    spec.route !== 'local' && spec.isVersioned && 'versioned',
    spec.route !== 'local' && spec.isTls && 'TLS',
    spec.hasOldTarget && 'existing target',
  ];
  return `${[spec.command, spec.route, spec.size, ...traits.filter(Boolean)].join(', ')}: ${spec.fault.name}`;
}
