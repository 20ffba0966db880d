/** The files that the user dropped on the page or chose in a file picker, each with the object key to upload it to. */

export interface NewFile {
  readonly key: string;
  readonly file: File;
}

/** Must be called during the drop event, because the browser empties `transfer.items` afterwards. */
export async function filesIn(transfer: DataTransfer, prefix: string): Promise<NewFile[]> {
  const entries = [...transfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  return (await Promise.all(entries.map((entry) => filesOf(entry, prefix)))).flat();
}

async function filesOf(entry: FileSystemEntry, prefix: string): Promise<NewFile[]> {
  const key = prefix + entry.name;
  // Chromium has no global `FileSystemFileEntry`, so `instanceof` would throw.
  if (entry.isFile)
    return [
      { key, file: await new Promise((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject)) },
    ];
  const reader = (entry as FileSystemDirectoryEntry).createReader();
  const files: NewFile[] = [];
  // `readEntries` returns only part of a folder (100 entries in Chromium), so call it until it returns none.
  for (;;) {
    const some = await new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
    if (some.length === 0) return files;
    files.push(...(await Promise.all(some.map((one) => filesOf(one, `${key}/`)))).flat());
  }
}

export const filesChosen = (input: HTMLInputElement, prefix: string): NewFile[] =>
  [...(input.files ?? [])].map((file) => ({
    key: prefix + (file.webkitRelativePath === '' ? file.name : file.webkitRelativePath),
    file,
  }));
