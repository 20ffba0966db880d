/** The content type with which a file is uploaded. */

const SAMPLE_SIZE = 1024 * 1024;

/** Browsers show a text without a charset in a legacy encoding, so a text that starts as valid UTF-8 is declared so. */
export async function contentTypeOf(file: File): Promise<string> {
  if (file.type === '') return 'application/octet-stream';
  return file.type.startsWith('text/') && (await startsAsUtf8(file)) ? `${file.type}; charset=utf-8` : file.type;
}

async function startsAsUtf8(file: File): Promise<boolean> {
  try {
    const sample = await file.slice(0, SAMPLE_SIZE).arrayBuffer();
    // With `stream`, the sample may end within a character.
    new TextDecoder('utf-8', { fatal: true }).decode(sample, { stream: file.size > SAMPLE_SIZE });
    return true;
  } catch {
    // If the file is unreadable, the upload itself reports that.
    return false;
  }
}
