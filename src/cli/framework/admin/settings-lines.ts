/** Reads a command's settings from a file. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../../shared/base/index.js';
import { readSettings } from '../../operations/index.js';

export const settingsFileFlags = {
  file: Flags.string({
    description: 'file with additional settings, one KEY=VALUE per line; keeps secrets out of the process list',
  }),
};

export function linesOf(file: string): string[] {
  const text = readSettings(file);
  if (text === undefined) throw new UsageError(`File ${file} does not exist.`);
  return text.split(/\r?\n/).filter((line) => line.trim() !== '');
}
