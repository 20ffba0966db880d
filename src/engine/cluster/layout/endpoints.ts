/**
 * Parses the server's drive arguments into pools of drives and their nodes. Grammar and errors follow MinIO
 * RELEASE.2025-10-15, including the key phrases that operators know. Unlike that release, this parser rejects a drive
 * inside another drive.
 *
 * A resize moves a deployment to other drives. While it runs, the arguments are two layouts (lists of pools): the
 * current one, the word `resize-to`, and the new one.
 */
import { sep } from 'node:path';

import { expandRanges, hasRange, UsageError } from '../../../shared/base/index.js';
import type { NamedLayout } from '../identity/pool-format.js';
import { isUrl, parseDriveUrl, pathOf, type DriveUrl } from './drive-url.js';
import { locateNodes, type NodeAddress, type NodeOptions } from './node-addresses.js';
import { chooseSetSize } from './set-size.js';

/** The argument between the current and the new layout of a resize. */
export const RESIZE_TO = 'resize-to';

/** One drive of a pool: where it is, and on which node. */
export interface DriveEndpoint {
  /** Display name: the path on a single node, otherwise the URL. */
  readonly name: string;
  readonly path: string;
  /** undefined on a single node. */
  readonly node: NodeAddress | undefined;
}

/**
 * True for a drive of this node. Only the node that owns a drive creates its directory, or formats it as a replacement.
 */
export function isOwn(endpoint: DriveEndpoint | undefined): boolean {
  return endpoint?.node?.isThisNode !== false;
}

export interface PoolLayout {
  /** As typed; several arguments of one pool are joined by spaces. */
  readonly commandLine: string;
  /** In the order given. For a new pool, this order decides which drives form each erasure set. */
  readonly drives: readonly DriveEndpoint[];
  /** Drives per erasure set; 1 only for a single drive. */
  readonly setSize: number;
  /** True for a pool that follows `resize-to` in the arguments. */
  readonly isAdded?: boolean | undefined;
}

export type TypedPool = NamedLayout & Pick<PoolLayout, 'isAdded'>;

export interface ClusterLayout {
  readonly pools: readonly PoolLayout[];
  /** All nodes, including this one, in order of first appearance; empty on a single node. */
  readonly nodes: readonly NodeAddress[];
  /** undefined if the drives were given as paths instead of URLs. */
  readonly scheme: 'http' | 'https' | undefined;
}

export interface EndpointOptions extends NodeOptions {
  /** The raw value of MINIO_ERASURE_SET_DRIVE_COUNT. */
  readonly setDriveCount?: string | undefined;
}

/** Reads the drive arguments. Rejects with a UsageError that says which argument is wrong, why, and what to write instead. */
export async function parseDriveArguments(args: readonly string[], options: EndpointOptions): Promise<ClusterLayout> {
  if (args.length === 0 || args.every((argument) => argument === '')) {
    throw new UsageError(
      'no drives specified',
      'specify a directory to store objects in, for example: mts server ./data',
    );
  }
  const typed = typedPools(args, setDriveCount(options.setDriveCount));
  if (commonStyle(typed.flatMap((pool) => pool.drives)) === 'url') return urlLayout(typed, options);
  const pools = typed.map((pool) => ({ ...pool, drives: pool.drives.map((drive) => pathEndpoint(pathOf(drive))) }));
  checkOverlap(pools);
  return { pools, nodes: [], scheme: undefined };
}

/** The drives of each pool as typed, without looking up any host. Throws a UsageError as `parseDriveArguments` does. */
export function drivesByPool(args: readonly string[]): (readonly string[])[] {
  return args.length === 0 ? [] : typedPools(args, undefined).map(({ drives }) => drives);
}

/** The arguments before and after `resize-to`, or all of them as one layout. */
export function splitLayouts(args: readonly string[]): (readonly string[])[] {
  const at = args.indexOf(RESIZE_TO);
  if (at < 0) return [args];
  if (at === 0 || at === args.length - 1 || args.lastIndexOf(RESIZE_TO) !== at)
    throw new UsageError(
      `${RESIZE_TO} must appear once, between the current and the new drives`,
      'use the arguments that `mts cluster resize` prints',
    );
  return [args.slice(0, at), args.slice(at + 1)];
}

function typedPools(args: readonly string[], wanted: number | undefined): TypedPool[] {
  const [current = [], added] = splitLayouts(args);
  if (added !== undefined)
    return [
      ...resizedPools(current, wanted),
      ...resizedPools(added, wanted).map((pool) => ({ ...pool, isAdded: true })),
    ];
  const [only = ''] = args;
  if (args.length === 1 && !hasRange(only) && isUrl(only))
    throw new UsageError(
      `use path style endpoint for single node setup: "${withoutUser(only)}" is a URL, but a single ` +
        'drive must be specified as a path',
      'specify only the path, for example: mts server ./data',
    );
  return layoutPools(args, wanted);
}

/**
 * MINIO_ERASURE_SET_DRIVE_COUNT applies to both layouts of a resize, so it is ignored for a layout that cannot have
 * sets of that size.
 */
function resizedPools(args: readonly string[], wanted: number | undefined): NamedLayout[] {
  const counts = args.map((argument) => (hasRange(argument) ? expandRanges(argument).labels.length : args.length));
  return layoutPools(args, counts.every((count) => count % (wanted ?? 1) === 0) ? wanted : undefined);
}

function layoutPools(args: readonly string[], wanted: number | undefined): NamedLayout[] {
  checkRanges(args);
  const typed = args.some(hasRange) ? args.map((argument) => rangedPool(argument, wanted)) : [onePool(args, wanted)];
  checkTwice(args);
  return typed;
}

/** Builds the layout from drive URLs. If all of them name this node, the result is a single-node layout with paths. */
async function urlLayout(typed: readonly TypedPool[], options: EndpointOptions): Promise<ClusterLayout> {
  const parsed = typed.map((pool) => pool.drives.map((drive) => ({ typed: drive, url: parseDriveUrl(drive) })));
  const urls = parsed.flat().map(({ url }) => url);
  const scheme = commonScheme(urls);
  const { nodes, nodeOf } = await locateNodes(urls, options);
  const isAlone = nodes.length === 1;
  const pools = typed.map((pool, index): PoolLayout => {
    const drives = (parsed[index] ?? []).map(({ typed: name, url }): DriveEndpoint =>
      isAlone ? pathEndpoint(url.path) : { name, path: url.path, node: nodeOf(url) },
    );
    return { ...pool, drives };
  });
  checkOverlap(pools);
  return { pools, nodes: isAlone ? [] : nodes, scheme };
}

function pathEndpoint(path: string): DriveEndpoint {
  return { name: path, path, node: undefined };
}

function checkRanges(args: readonly string[]): void {
  const ranged = args.find(hasRange);
  const plain = args.find((argument) => !hasRange(argument));
  if (ranged === undefined || plain === undefined) return;
  throw new UsageError(
    `all args must have ellipses for pool expansion: "${ranged}" has a range and "${plain}" has none; with several pools, every argument is a pool and needs a range`,
    `add a range to "${plain}", or list all drives of a single pool without ranges; to change the drives of a deployment, use \`mts cluster resize\``,
  );
}

function onePool(args: readonly string[], wanted: number | undefined): NamedLayout {
  const commandLine = args.join(' ');
  if (args.length === 1) return { commandLine, drives: args, setSize: 1 };
  return { commandLine, drives: args, setSize: chooseSetSize({ commandLine, driveCount: args.length, wanted }) };
}

function rangedPool(argument: string, wanted: number | undefined): NamedLayout {
  const { labels, leftmostLength } = expandRanges(argument);
  if (labels.length < 2) {
    throw new UsageError(
      `incorrect number of endpoints provided: "${argument}" expands to one drive, but a pool requires at ` +
        'least two',
      'extend the range, or specify a single drive without braces',
    );
  }
  return {
    commandLine: argument,
    drives: labels,
    setSize: chooseSetSize({ commandLine: argument, driveCount: labels.length, leftmostLength, wanted }),
  };
}

function setDriveCount(text: string | undefined): number | undefined {
  if (text === undefined || text === '' || text === '0') return undefined;
  if (/^\d{1,3}$/.test(text)) return Number(text);
  throw new UsageError(
    `MINIO_ERASURE_SET_DRIVE_COUNT is "${text}", which is not a valid drive count`,
    'set it to a number from 2 to 16, or unset it',
  );
}

function commonStyle(drives: readonly string[]): 'path' | 'url' {
  const url = drives.find(isUrl);
  const path = drives.find((drive) => !isUrl(drive));
  if (url !== undefined && path !== undefined) {
    throw new UsageError(
      `mixed style endpoints are not supported: "${path}" is a path and "${withoutUser(url)}" is a URL`,
      'specify all drives as paths or all as URLs',
    );
  }
  return url === undefined ? 'path' : 'url';
}

function commonScheme(urls: readonly DriveUrl[]): 'http' | 'https' {
  const schemes = new Set(urls.map((url) => url.scheme));
  if (schemes.size > 1)
    throw new UsageError(
      'mixed scheme is not supported: some drives are http and others https',
      'use one scheme for all drives',
    );
  return schemes.has('https') ? 'https' : 'http';
}

function checkTwice(args: readonly string[]): void {
  const twice = args.find((argument, index) => args.indexOf(argument) !== index);
  if (twice !== undefined)
    throw new UsageError(
      `the arguments have ${hasRange(twice) ? 'duplicate ellipses' : 'duplicate endpoints'}: "${twice}" is ` +
        'specified twice',
      'specify each drive only once',
    );
}

/**
 * True if a directory of this name in a drive's root is ignored: it is neither listed as a bucket nor a system
 * directory such as `.minio.sys`.
 */
export const isHiddenName = (name: string): boolean => name.startsWith('.') && !name.endsWith('.sys');

/**
 * The error hint on how the new layout of a resize can share a disk with the current one. It suggests a hidden
 * subdirectory whose name is not part of any drive's path.
 */
const reuseHint = (drives: readonly DriveEndpoint[]): string => {
  const taken = new Set(drives.flatMap(({ path }) => path.split(/[\\/]/)));
  let name = '.mts';
  for (let number = 2; taken.has(name); number++) name = `.mts${number}`;
  return (
    'to reuse a disk, give the new layout a directory beside the old drive, or, if that drive is the root of its mount, ' +
    `a hidden directory inside it, as in /mnt/disk{1...6}/${name}; to keep a whole pool, see docs/guides/pools.md`
  );
};

function checkOverlap(pools: readonly PoolLayout[]): void {
  const drives = pools.flatMap((pool) => pool.drives.map((drive) => ({ ...drive, isAdded: pool.isAdded })));
  const keyOf = (drive: DriveEndpoint, path: string): string => `${drive.node?.name ?? ''} ${path}`;
  const seen = new Map<string, (typeof drives)[number]>();
  for (const drive of drives) {
    const key = keyOf(drive, drive.path);
    if (seen.has(key) && seen.get(key)?.isAdded !== drive.isAdded)
      throw new UsageError(`drive ${drive.name} is in both the current and the new layout`, reuseHint(drives));
    if (seen.has(key))
      throw new UsageError(
        `duplicate endpoints found: drive ${drive.name} is specified twice`,
        'specify each drive only once, in one pool',
      );
    seen.set(key, drive);
  }
  for (const drive of drives) {
    const { path } = drive;
    for (let end = path.lastIndexOf(sep); end > 0; end = path.lastIndexOf(sep, end - 1)) {
      const parent = seen.get(keyOf(drive, path.slice(0, end)));
      const isReuse = parent?.isAdded !== drive.isAdded;
      if (parent === undefined || (isReuse && isHiddenName(path.slice(end + 1).split(sep)[0] ?? ''))) continue;
      throw new UsageError(
        `drive ${drive.name} is inside drive ${parent.name}, where it would appear as a bucket`,
        isReuse ? reuseHint(drives) : 'specify drives that are not nested',
      );
    }
  }
}

/** Removes the user name and password from a URL, so that a message can quote it. */
function withoutUser(text: string): string {
  return text.replace(/:\/\/\S*@/g, '://');
}
