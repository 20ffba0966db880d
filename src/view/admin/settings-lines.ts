/** Settings that a file gives to a command. */
import { Flags } from '@oclif/core';
import { UsageError } from '../../base/index.js';
import { readSettings } from '../../operations/index.js';

export const settingsFileFlags = {
  file: Flags.string({
    description: 'file with more settings, one KEY=VALUE a line: secrets do not show in `ps` then',
  }),
};

export function linesOf(file: string): string[] {
  const text = readSettings(file);
  if (text === undefined) throw new UsageError(`There is no file ${file}.`);
  return text.split(/\r?\n/).filter((line) => line.trim() !== '');
}
