import { loadTags } from '../../src/cli/operations/index.js';
import {
  EXIT_HELP,
  forEachTaggable,
  ObjectCommand,
  tagFlags,
  taggableArgument,
} from '../../src/cli/framework/index.js';

export default class TagList extends ObjectCommand<typeof TagList> {
  static override summary = 'List the tags of a bucket or objects.';
  static override description = EXIT_HELP;
  static override args = {
    target: taggableArgument,
  };
  static override flags = tagFlags;
  static override examples = [
    { description: 'List the tags of a bucket.', command: '<%= config.bin %> tag list local/photos' },
    {
      description: 'List the tags of all versions of an object.',
      command: '<%= config.bin %> tag list --versions local/photos/cat.jpg',
    },
  ];

  protected override readonly filterUse = 'look';

  async run(): Promise<void> {
    const [target = ''] = await this.given();
    const { tagsOf } = await loadTags();
    await forEachTaggable(
      this,
      this.flags,
      target,
      { isChange: false, failure: 'Unable to fetch tags for' },
      async (item, url) => {
        const tagset = await tagsOf(item);
        const { versionId = '' } = item;
        const names = Object.keys(tagset).sort();
        const width = Math.max('Name'.length, ...names.map(({ length }) => length));
        const lines = [
          `${'Name'.padEnd(width)} : ${url}${versionId === '' ? '' : ` (${versionId})`}`,
          ...names.map((name) => `${name.padEnd(width)} : ${tagset[name]}`),
          ...(names.length === 0 ? ['No tags found'] : []),
        ];
        return () =>
          this.say(
            { ...(names.length > 0 && { tagset }), status: 'success', url, versionID: versionId },
            lines.join('\n'),
          );
      },
    );
  }
}
