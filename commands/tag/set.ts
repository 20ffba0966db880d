import { Flags } from '@oclif/core';
import { loadTags } from '../../src/cli/operations/index.js';
import {
  argument,
  dryRunFlags,
  EXIT_HELP,
  forEachTaggable,
  ObjectCommand,
  tagFlags,
  taggableArgument,
} from '../../src/cli/framework/index.js';

export default class TagSet extends ObjectCommand<typeof TagSet> {
  static override summary = 'Set tags on a bucket or objects.';
  static override description = `Replaces all existing tags. ${EXIT_HELP}`;
  static override args = {
    target: taggableArgument,
    tags: argument('key=value pairs separated by &'),
  };
  static override flags = {
    ...tagFlags,
    'exclude-folders': Flags.boolean({ description: 'with --recursive, skip objects in subfolders' }),
    ...dryRunFlags,
  };
  static override examples = [
    {
      description: 'Set two tags on an object.',
      command: '<%= config.bin %> tag set local/photos/cat.jpg "kind=cat&year=2026"',
    },
    {
      description: 'Tag all objects under a prefix.',
      command: '<%= config.bin %> tag set --recursive local/photos/2025 "archive=yes"',
    },
  ];

  async run(): Promise<void> {
    const [target = '', text = ''] = await this.given();
    const { readTags, setTags } = await loadTags();
    const tags = readTags(text);
    await forEachTaggable(
      this,
      this.flags,
      target,
      { isChange: true, failure: 'Failed to set tags for' },
      async (item, name) => {
        if (this.isDryRun) return () => this.sayWouldChange('Setting the tags of', name, item);
        await setTags(item, tags);
        const { versionId = '' } = item;
        return () =>
          this.say(
            { status: 'success', name, versionID: versionId },
            `Tags set for ${name}${versionId === '' ? '' : ` (${versionId})`}.`,
          );
      },
    );
  }
}
