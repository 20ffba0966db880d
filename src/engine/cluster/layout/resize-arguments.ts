/**
 * Derives the server's arguments for each step of a resize, which moves a deployment to other drives, from its current
 * arguments and the wanted drives.
 *
 * The server runs with three argument lists in turn: the old drives (`from`), the old and the new drives with
 * `resize-to` between them (`both`), and the new drives (`to`).
 */
import { isAbsolute, resolve } from 'node:path';

import { expandRanges, hasRange, UsageError } from '../../../shared/base/index.js';
import type { NodeArguments } from '../../../shared/health/index.js';
import { hostPort } from '../../../shared/net/index.js';
import { isUrl, parseDriveUrl } from './drive-url.js';
import { parseDriveArguments, RESIZE_TO, splitLayouts, type ClusterLayout, type EndpointOptions } from './endpoints.js';
import { locateNodes } from './node-addresses.js';

const DRIVES_MAX = 1024;

export interface ResizeArguments extends Readonly<Record<'from' | 'both' | 'to', NodeArguments>> {
  /** The parsed layout of the arguments in `both`. */
  readonly layout: ClusterLayout;
  /** True if the wanted drives are those before `resize-to`, so that a resize in progress is to be undone. */
  readonly isReversed: boolean;
}

interface ResizeOptions extends EndpointOptions {
  readonly scheme: 'http' | 'https';
  /**
   * The `host:port` to use for this server if no drive URL names it. That happens when a single server, whose drives
   * are paths, moves to drives that are all on other nodes.
   */
  readonly self: string;
}

/**
 * Returns undefined if the server already has exactly the wanted drives. Throws a UsageError if the server could not
 * start with them, or if a resize between two other layouts is in progress.
 */
export async function resizeArguments(
  current: readonly string[],
  wanted: readonly string[],
  options: ResizeOptions,
): Promise<ResizeArguments | undefined> {
  checkWanted(wanted, options);
  const layouts = splitLayouts(current);
  const self = (await ownNode([...current, ...wanted], options)) ?? options.self;
  const found = layouts.findIndex((args) => isSame(args, wanted, { ...options, self }, layouts.length > 1));
  if (layouts.length === 1 && found === 0) return undefined;
  if (layouts.length > 1 && found < 0)
    throw new UsageError(
      `another resize is in progress: "${current.join(' ')}"`,
      `specify the drives after ${RESIZE_TO} to continue it, or those before to reverse it`,
    );
  const both = layouts.length > 1 ? current : joined(current, wanted, { ...options, self });
  const layout = await parseDriveArguments(both, options);
  const [original = [], added = []] = splitLayouts(both);
  const isReversed = found === 0;
  const alone = (args: readonly string[]): NodeArguments => {
    const nodes = nodesOf(args, options);
    return { nodes, args: nodes.length === 1 ? args.map(withoutNode) : args };
  };
  return {
    layout,
    isReversed,
    from: alone(isReversed ? added : original),
    both: { nodes: nodesOf(both, options), args: both },
    to: alone(isReversed ? original : added),
  };
}

const expand = (args: readonly string[]): string[] =>
  args.flatMap((argument) => (hasRange(argument) ? expandRanges(argument).labels : argument));

const withoutNode = (url: string): string => decodeURIComponent(url.replace(/^\w+:\/\/[^/]*/, ''));

function nodeOf(drive: string, { listen }: ResizeOptions): string {
  const { host, port = listen.port } = parseDriveUrl(drive);
  return hostPort(host, port);
}

function nodesOf(args: readonly string[], options: ResizeOptions): string[] {
  return [...new Set(expand(args.filter(isUrl)).map((drive) => nodeOf(drive, options)))];
}

function checkWanted(wanted: readonly string[], { scheme }: ResizeOptions): void {
  if (wanted.length === 0 || wanted.includes(RESIZE_TO))
    throw new UsageError('the new drives are required', `specify them without the current drives and ${RESIZE_TO}`);
  let count = 0;
  for (const argument of wanted) {
    if ((count += expand([argument]).length) > DRIVES_MAX)
      throw new UsageError(`a resize supports at most ${DRIVES_MAX} new drives`, 'check the ranges, or add a pool');
    if (isUrl(argument) && !argument.startsWith(`${scheme}://`))
      throw new UsageError(`this server uses ${scheme}`, `use ${scheme}:// in the drive URLs`);
  }
}

/** The `host:port` by which these arguments refer to this node, if they do. */
async function ownNode(args: readonly string[], options: ResizeOptions): Promise<string | undefined> {
  const urls = new Map(expand(args.filter(isUrl)).map((drive) => [nodeOf(drive, options), parseDriveUrl(drive)]));
  const located = await Promise.allSettled([...urls.values()].map((url) => locateNodes([url], options)));
  return [...urls.keys()][located.findIndex(({ status }) => status === 'fulfilled')];
}

/**
 * True if both argument lists name the same drives in the same pools.
 * @param isOnAnyNode plain paths are taken to be on the first node of `args`, instead of on this node
 */
function isSame(
  args: readonly string[],
  wanted: readonly string[],
  options: ResizeOptions,
  isOnAnyNode: boolean,
): boolean {
  const node = (isOnAnyNode ? nodesOf(args, options)[0] : undefined) ?? options.self;
  const nameOf = (drive: string): string =>
    isUrl(drive) ? nodeOf(drive, options) + parseDriveUrl(drive).path : node + resolve(drive);
  const poolsOf = (words: readonly string[]): string =>
    JSON.stringify(
      (words.some(hasRange) ? words.map((word) => expand([word])) : [words]).map((pool) => pool.map(nameOf)),
    );
  return poolsOf(args) === poolsOf(wanted);
}

/** The arguments with both layouts. If only one layout has URLs, the paths of the other are converted to URLs. */
function joined(current: readonly string[], wanted: readonly string[], options: ResizeOptions): string[] {
  const origin = `${options.scheme}://${options.self}`;
  const path = wanted.find((argument) => !isUrl(argument));
  if (path !== undefined && current.some(isUrl))
    throw new UsageError(`"${path}" does not name its node`, `specify a URL, such as ${origin}/mnt/drive1`);
  const relative = wanted.find((argument) => !isUrl(argument) && !isAbsolute(argument));
  if (relative !== undefined)
    throw new UsageError(`"${relative}" is a relative path`, 'specify absolute paths on the server');
  const asUrl = (argument: string): string => origin + resolve(argument).replace(/[%?#\\\s]/g, encodeURIComponent);
  return [...(path === undefined && !current.some(isUrl) ? current.map(asUrl) : current), RESIZE_TO, ...wanted];
}
