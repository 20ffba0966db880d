/** Shell completion of files, aliases, buckets and keys. */
import { readdir, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { list } from '../objects/list.js';
import type { Session } from './session.js';

/** The most completions that are offered. */
const OFFERED_MAX = 200;

/** @param scope `aliases`: aliases only, without a slash; `files`: local files only */
export async function completeLocation(
  session: Session,
  begun: string,
  scope: 'aliases' | 'files' | 'all',
  signal: AbortSignal,
): Promise<string[]> {
  const names = scope === 'files' ? [] : session.aliases.list().map(({ name }) => name);
  if (scope === 'aliases') return names.filter((name) => name.startsWith(begun));
  const alias = begun.slice(0, begun.indexOf('/'));
  if (begun.includes('/') && names.includes(alias)) return remote(session, begun, signal);
  return [...names.map((name) => `${name}/`).filter((name) => name.startsWith(begun)), ...(await files(begun))];
}

async function remote(session: Session, begun: string, signal: AbortSignal): Promise<string[]> {
  const above = begun.slice(0, begun.lastIndexOf('/') + 1);
  // For a partial bucket name, list the server's buckets.
  const isBucket = begun.split('/').length === 2;
  const found: string[] = [];
  for await (const { name } of list(session.location(isBucket ? above : begun, 'look'), { signal })) {
    if ((above + name).startsWith(begun)) found.push(above + name);
    if (found.length === OFFERED_MAX) break;
  }
  return found;
}

async function files(begun: string): Promise<string[]> {
  const above = begun.slice(0, begun.lastIndexOf('/') + 1);
  const folder = above.startsWith('~/') ? join(homedir(), above.slice(2)) : above === '' ? '.' : above;
  const start = begun.slice(above.length);
  const names = (await readdir(folder)).filter(
    (name) => name.startsWith(start) && (start !== '' || !name.startsWith('.')),
  );
  return Promise.all(
    names.sort().map(async (name) => {
      const isFolder = (await stat(join(folder, name)).catch(() => undefined))?.isDirectory() ?? false;
      return `${above}${name}${isFolder ? '/' : ''}`;
    }),
  );
}
