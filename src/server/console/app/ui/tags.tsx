/** The tags of a bucket or an object. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { harmless, type Consent } from '../base/consent.js';
import { expectUnchanged, readDocument, updateDocument, useDocument } from '../base/documents.js';
import { useAction } from '../base/load.js';
import { tagging, tagsIn } from '../base/s3.js';
import { t } from '../base/text.js';
import { confirmAction } from './confirm.js';
import { IconButton, TextInput } from './controls.js';
import { Pending, Problem } from './notes.js';

type Tag = readonly [key: string, value: string];

interface TagsProps {
  /** The API path of the tagging document. */
  readonly path: string;
  readonly mayPut?: boolean | undefined;
  /** Whether the user may delete the tagging document, which removing the last tag does. */
  readonly mayDelete?: boolean | undefined;
}

export function Tags({ path, mayPut = true, mayDelete = true }: TagsProps): JSX.Element {
  const loaded = useDocument(path);
  const [draft, setDraft] = useState({ key: '', value: '' });
  const action = useAction();
  if (loaded.value === undefined || loaded.error !== undefined) return <Pending of={loaded} />;
  const tags = tagsIn(loaded.value);
  const update = async (consent: Consent, change: (current: readonly Tag[]) => readonly Tag[]): Promise<void> => {
    await updateDocument(consent, path, (current) => {
      const next = change(tagsIn(current));
      return next.length === 0 ? '' : tagging(next);
    });
    await loaded.reload();
  };
  const add = (event: Event): void => {
    event.preventDefault();
    action.run(async () => {
      await update(harmless('adds a tag'), (current) => {
        if (current.some(([key]) => key === draft.key))
          throw new Error(
            t('The tag {name} already exists. Remove it first to change its value.', { name: draft.key }),
          );
        return [...current, [draft.key, draft.value]];
      });
      setDraft({ key: '', value: '' });
    });
  };
  const remove = (tag: Tag): void => {
    const expectTag = (current: readonly Tag[]): void =>
      expectUnchanged(tag, current.find(([key]) => key === tag[0]) ?? tag);
    confirmAction({
      title: t('Remove tag {name}?', { name: tag[0] }),
      action: t('Remove'),
      read: async (signal) => expectTag(tagsIn(await readDocument(path, signal))),
      consequences: () => [t('Lifecycle rules and policy conditions that refer to this tag will no longer match.')],
      run: (consent) =>
        update(consent, (current) => {
          expectTag(current);
          return current.filter(([key]) => key !== tag[0]);
        }),
    });
  };
  return (
    <div class="tags">
      {action.error !== undefined && <Problem error={action.error} />}
      {tags.length > 0 && (
        <ul>
          {tags.map((tag) => (
            <li key={tag[0]}>
              <b>{tag[0]}</b> {tag[1]}
              {(tags.length === 1 ? mayDelete : mayPut) && (
                <IconButton icon="close" label={t('Remove tag {name}', { name: tag[0] })} onClick={() => remove(tag)} />
              )}
            </li>
          ))}
        </ul>
      )}
      {!mayPut && tags.length === 0 && <p class="hint">{t('No tags.')}</p>}
      {mayPut && (
        <form class="joined" onSubmit={add}>
          <TextInput label={t('Tag key')} value={draft.key} onChange={(key) => setDraft({ ...draft, key })} />
          <TextInput label={t('Tag value')} value={draft.value} onChange={(value) => setDraft({ ...draft, value })} />
          <button type="submit" disabled={draft.key === '' || action.isBusy}>
            {t('Add')}
          </button>
        </form>
      )}
    </div>
  );
}
