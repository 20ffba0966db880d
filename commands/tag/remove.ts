import { loadTags } from '../../src/operations/index.js';
import { EXIT_HELP, taggableArgument, TagCommand, tagFlags } from '../../src/view/index.js';

export default class TagRemove extends TagCommand<typeof TagRemove> {
  static override summary = 'Remove all tags from a bucket or objects.';
  static override description = EXIT_HELP;
  static override args = {
    target: taggableArgument,
  };
  static override flags = tagFlags;
  static override examples = [
    { description: 'Remove the tags of an object.', command: '<%= config.bin %> tag remove local/photos/cat.jpg' },
  ];

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { setTags } = await loadTags();
    await this.each(target, { isChange: true, failure: 'Unable to remove tags for' }, async (item, name) => {
      await setTags(item, []);
      const { versionId = '' } = item;
      this.say(
        { status: 'success', name, versionID: versionId },
        `Tags removed for ${name}${versionId === '' ? '' : ` (${versionId})`}.`,
      );
    });
  }
}
