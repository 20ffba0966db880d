import { loadObjectLock } from '../../src/cli/operations/index.js';
import {
  EXIT_HELP,
  forEachVersion,
  objectArgument,
  ObjectCommand,
  versionFlags,
} from '../../src/cli/framework/index.js';
import { holdObject, holdRow } from '../../src/cli/views/index.js';

export default class LegalholdInfo extends ObjectCommand<typeof LegalholdInfo> {
  static override summary = 'Show the legal hold status of objects.';
  static override description = EXIT_HELP;
  static override args = { target: objectArgument };
  static override flags = versionFlags;
  static override examples = [
    {
      description: 'Check whether an object is under legal hold.',
      command: '<%= config.bin %> legalhold info local/books/2026.pdf',
    },
    {
      description: 'Check all objects under a prefix.',
      command: '<%= config.bin %> legalhold info -r local/books/2026/',
    },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { getLegalHold } = await loadObjectLock();
    await forEachVersion(
      this,
      this.location(target),
      this.flags,
      'Failed to get legal hold information on',
      async (location, version) => {
        const hold = await getLegalHold({ ...location, ...version });
        return () => this.say(holdObject(location, version, hold ?? ''), holdRow(location, version, hold));
      },
    );
  }
}
