/** The checkout that is built. Paths have forward slashes on every platform. */
import { readFileSync } from 'node:fs';
import { join } from '../src/shared/platform/paths.js';

export const ROOT = join(import.meta.dirname, '..');

/** The version of Node.js in published executables and images. */
export const RELEASE_NODE_VERSION = readFileSync(join(ROOT, '.node-version'), 'utf8').trim();

export const readJson = (file: string): unknown => JSON.parse(readFileSync(file, 'utf8'));

export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly description: string;
  readonly license?: string;
  /** The deprecated form of `license`. */
  readonly licenses?: readonly { readonly type: string }[];
}

export const manifestIn = (folder: string): Manifest => readJson(join(folder, 'package.json')) as Manifest;
