/** The controls that add files and folders to a folder. */
import type { JSX } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { addressOf, Link } from '../base/route.js';
import { t } from '../base/text.js';
import { Icon } from '../ui/icon.js';
import { showToast } from '../ui/notes.js';
import { filesChosen, filesIn, type NewFile } from './dropped.js';
import { NewFolder } from './new-folder.js';
import { upload } from './uploads.js';

interface ActionProps {
  readonly bucket: string;
  readonly prefix: string;
  readonly may: Readonly<Partial<Record<'upload' | 'uploadFolder' | 'createFolder', boolean>>>;
  readonly onCreated: () => void;
}

export function FolderActions({ bucket, prefix, may, onCreated }: ActionProps): JSX.Element {
  const [isNaming, setNaming] = useState(false);
  const take = (input: HTMLInputElement): void => {
    upload(bucket, filesChosen(input, prefix));
    input.value = '';
  };
  return (
    <>
      {may.upload === true && <Chooser label={t('Upload files')} isMain onChange={take} />}
      {may.uploadFolder === true && <Chooser label={t('Upload folder')} isFolder onChange={take} />}
      {may.createFolder === true && (
        <button type="button" aria-label={t('Create folder')} onClick={() => setNaming(true)}>
          <Icon name="folder" /> <span class="wide-only">{t('Create folder')}</span>
        </button>
      )}
      <Link
        to={addressOf(['settings', bucket])}
        class="button"
        aria-label={t('Bucket settings')}
        title={t('Bucket settings')}
      >
        <Icon name="gear" />
      </Link>
      {isNaming && <NewFolder bucket={bucket} prefix={prefix} onClose={() => setNaming(false)} onCreated={onCreated} />}
    </>
  );
}

interface ChooserProps {
  readonly label: string;
  readonly isMain?: boolean;
  readonly isFolder?: boolean;
  readonly onChange: (input: HTMLInputElement) => void;
}

function Chooser({ label, isMain, isFolder, onChange }: ChooserProps): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  return (
    <>
      <button
        type="button"
        class={isMain === true ? 'primary' : ''}
        aria-label={label}
        onClick={() => input.current?.click()}
      >
        <Icon name={isFolder === true ? 'uploadFolder' : 'upload'} />{' '}
        <span class={isMain === true ? '' : 'wide-only'}>{label}</span>
      </button>
      <input
        ref={input}
        type="file"
        hidden
        multiple
        aria-label={label}
        {...(isFolder === true && { webkitdirectory: true })}
        onChange={(event) => onChange(event.currentTarget)}
      />
    </>
  );
}

interface DropZoneProps {
  readonly bucket: string;
  readonly prefix: string;
  readonly isOn: boolean;
  readonly children: JSX.Element | JSX.Element[];
}

export function DropZone({ bucket, prefix, isOn, children }: DropZoneProps): JSX.Element {
  const [isOver, setOver] = useState(false);
  const take = (files: readonly NewFile[]): void => upload(bucket, files);
  const fail = (): void => showToast(t('Some of the files cannot be read. Nothing was uploaded.'));
  return (
    <div
      class={`drop${isOver ? ' over' : ''}`}
      onDragOver={(event) => {
        if (!isOn || event.dataTransfer?.types.includes('Files') !== true) return;
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave={(event) => {
        if (!(event.relatedTarget instanceof Node) || !event.currentTarget.contains(event.relatedTarget))
          setOver(false);
      }}
      onDrop={(event) => {
        event.preventDefault();
        setOver(false);
        if (isOn && event.dataTransfer !== null) void filesIn(event.dataTransfer, prefix).then(take, fail);
      }}
    >
      {children}
      {isOver && <p class="drop-note">{t('Drop to upload to {name}', { name: prefix === '' ? bucket : prefix })}</p>}
    </div>
  );
}
