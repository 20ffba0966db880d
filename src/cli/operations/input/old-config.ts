/** Converts the `config.json` of a MinIO server from 2015 to 2019 into configuration lines for current servers. */
import { join } from 'node:path';
import { statSync } from 'node:fs';
import { UsageError } from '../../../shared/base/index.js';
import {
  exportedTarget,
  parseConfigTarget,
  readConfigJson,
  Settings,
  type ConfigJson,
} from '../../../shared/config/index.js';
import { readSettings } from './settings-file.js';

export interface OldConfig extends ConfigJson {
  readonly file: string;
  /** The settings in the file, with one line per subsystem or named target, such as `notify_webhook:1`. */
  readonly lines: readonly string[];
}

/** `location` is the file, or the directory that contains it. Throws a UsageError. */
export function readOldConfig(location: string): OldConfig {
  const isFolder = statSync(location, { throwIfNoEntry: false })?.isDirectory() === true;
  const file = isFolder ? join(location, 'config.json') : location;
  const text = readSettings(file);
  if (text === undefined)
    throw new UsageError(`File ${file} does not exist.`, 'Specify a config.json file or its directory.');
  const read = readConfigJson(text, file);
  return { ...read, file, lines: setLinesOf(read) };
}

function setLinesOf({ stored }: ConfigJson): string[] {
  const settings = new Settings({}, stored);
  return Object.entries(stored).flatMap(([name, targets]) =>
    Object.keys(targets).map((target) => exportedTarget(settings, parseConfigTarget(`${name}:${target}`)).trimEnd()),
  );
}
