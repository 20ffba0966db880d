import { readFileSync } from 'node:fs';
import { Flags } from '@oclif/core';
import { join, withSlashes } from '../../src/shared/platform/index.js';
import { completeLocation, loadCluster, loadFind } from '../../src/cli/operations/index.js';
import { argument, expected, MtsCommand, type CommandTable, type Expected } from '../../src/cli/framework/index.js';

/** The time limit for looking up completions, because the user is waiting after pressing Tab. */
const LOOKUP_MS = 2000;

export default class AutocompleteWords extends MtsCommand<typeof AutocompleteWords> {
  static override summary = 'Print completions for a command line. The shell calls this when you press Tab.';
  static override hidden = true;
  static override usage = 'autocomplete words SHELL -- LINE';
  static override args = {
    shell: argument('bash, zsh or powershell'),
    line: argument('the command line up to the cursor'),
  };
  static override flags = {
    'url-encoded': Flags.boolean({ description: 'the line and the completions are URL-encoded' }),
  };

  async run(): Promise<void> {
    const [shell, line = ''] = await this.given();
    const isEncoded = this.flags['url-encoded'];
    const typed = isEncoded ? decodeURIComponent(line) : line;
    const words = await this.#wordsOf(shell === 'powershell' ? withSlashes(typed) : typed);
    const table = JSON.parse(readFileSync(join(this.config.root, 'oclif.manifest.json'), 'utf8')) as CommandTable;
    const wanted = expected(words, table);
    const found = await this.#find(wanted).catch(() => []);
    // Bash treats the text after a colon or an equals sign as a separate word, and replaces only that text. Each
    // completion is therefore printed without its first `passed` characters.
    const begun = words.at(-1) ?? '';
    const passed = shell === 'bash' ? Math.max(begun.lastIndexOf(':'), begun.lastIndexOf('=')) + 1 : 0;
    // The first line of the output tells the completion script what kind of completions follow. Bash quotes `places`
    // (paths), but inserts `words` as they are. An unquoted user name such as `$(reboot)` would be executed with the
    // command line, so names with special characters are declared as `places`.
    const needsQuotes = wanted.kind === 'name' && found.some((name) => /[^\w@%+=:,./-]/.test(name));
    this.print(wanted.kind === 'place' || needsQuotes ? 'places' : 'words');
    for (const word of found) this.print(isEncoded ? encodeURIComponent(word) : word.slice(passed));
  }

  async #find(wanted: Expected): Promise<readonly string[]> {
    if (wanted.kind === 'words') return wanted.words;
    const signal = AbortSignal.any([this.signal, AbortSignal.timeout(LOOKUP_MS)]);
    if (wanted.kind === 'name') {
      const server = this.location(wanted.alias);
      return server.kind === 'remote'
        ? (await loadCluster()).completeNames(server.s3, wanted.of, wanted.begun, signal)
        : [];
    }
    const { begun, kind } = wanted;
    const scope = kind === 'alias' ? 'aliases' : wanted.isLocal ? 'files' : 'all';
    return completeLocation(this.session, begun, scope, signal);
  }

  /**
   * Splits `line` into words as a shell does. The last word may be incomplete: inside an open quote, or still empty.
   */
  async #wordsOf(line: string): Promise<string[]> {
    const { splitCommand } = await loadFind();
    for (const end of ['', "'", '"']) {
      try {
        const words = splitCommand(line + end);
        return end === '' && /(?<!\\)\s$/.test(line) ? [...words, ''] : words;
      } catch {
        // The line still has an open quote, so try the next closing character.
      }
    }
    return [];
  }
}
