/** Divides the soak suite into parts, and decides which of a part's files have passed. */

/** Enough files to keep all workers busy, and few enough that an interruption loses minutes. */
const PART_FILES_MAX = 20;

export interface Part {
  readonly name: string;
  readonly files: readonly string[];
}

/** The part of Vitest's JSON report that is needed here. */
export interface Report {
  readonly testResults: readonly { readonly name: string; readonly status: string }[];
}

/** A part has files of one directory, such as `test/engine/store`, and of those below it. */
export function partsOf(files: readonly string[]): Part[] {
  const directoryOf = (file: string): string => file.split('/').slice(0, -1).slice(0, 3).join('/');
  return [...new Set(files.map(directoryOf))].flatMap((directory) => {
    const own = files.filter((file) => directoryOf(file) === directory);
    const count = Math.ceil(own.length / PART_FILES_MAX);
    return Array.from({ length: count }, (_, index) => ({
      name: count === 1 ? directory : `${directory} (${index + 1} of ${count})`,
      files: own.filter((_file, position) => position % count === index),
    }));
  });
}

/** A run that fails without a failed file, as by an unhandled error, proves nothing about any of them. */
export function passedFiles({ files }: Part, report: Report | undefined, isSuccess: boolean): string[] {
  const results = report?.testResults ?? [];
  if (!isSuccess && results.every(({ status }) => status === 'passed')) return [];
  return files.filter((file) => results.some(({ name, status }) => name.endsWith(`/${file}`) && status === 'passed'));
}
