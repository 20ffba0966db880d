import { loadTags } from '../../src/cli/operations/index.js';
import {
  dryRunFlags,
  EXIT_HELP,
  forEachTaggable,
  ObjectCommand,
  tagFlags,
  taggableArgument,
} from '../../src/cli/framework/index.js';

export default class TagRemove extends ObjectCommand<typeof TagRemove> {
  static override summary = 'Remove all tags from a bucket or objects.';
  static override description = EXIT_HELP;
  static override args = {
    target: taggableArgument,
  };
  static override flags = { ...tagFlags, ...dryRunFlags };
  static override examples = [
    { description: 'Remove the tags of an object.', command: '<%= config.bin %> tag remove local/photos/cat.jpg' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { setTags } = await loadTags();
    await forEachTaggable(
      this,
      this.flags,
      target,
      { isChange: true, failure: 'Unable to remove tags for' },
      async (item, name) => {
        if (this.isDryRun) return () => this.sayWouldChange('Removing the tags of', name, item);
        await setTags(item, []);
        const { versionId = '' } = item;
        return () =>
          this.say(
            { status: 'success', name, versionID: versionId },
            `Tags removed for ${name}${versionId === '' ? '' : ` (${versionId})`}.`,
          );
      },
    );
  }
}
