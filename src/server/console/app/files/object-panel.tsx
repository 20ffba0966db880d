/** The details of one object: preview, metadata, Object Lock, tags and versions. */
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { fullTime, size } from '../base/format.js';
import { call, CallError } from '../base/http.js';
import { useLoad } from '../base/load.js';
import { listing, onObject, usePermissions } from '../base/permissions.js';
import { addressOfObject, pathOf } from '../base/s3.js';
import { t } from '../base/text.js';
import { IconButton } from '../ui/controls.js';
import { Icon } from '../ui/icon.js';
import { Problem, Waiting } from '../ui/notes.js';
import { Tags } from '../ui/tags.js';
import { attachment } from './attachment.js';
import { Lock } from './lock.js';
import { decodeHeader } from './metadata.js';
import { Preview } from './preview.js';
import { Share } from './share.js';
import { Versions } from './versions.js';

interface ObjectPanelProps {
  readonly bucket: string;
  readonly objectKey: string;
  readonly versionId: string | undefined;
  /** Changing it reloads the object. */
  readonly round: number;
  readonly isVersioned: boolean;
  readonly hasObjectLock: boolean;
  readonly onShow: (versionId: string | undefined) => void;
  readonly onRemove: () => void;
  readonly onChange: () => void;
  readonly onClose: () => void;
}

export function ObjectPanel(props: ObjectPanelProps): JSX.Element {
  const { bucket, objectKey, versionId, round, isVersioned, onShow, onRemove, onChange, onClose } = props;
  const [isSharing, setSharing] = useState(false);
  const title = useRef<HTMLHeadingElement>(null);
  const path = pathOf(bucket, objectKey, { versionId });
  const {
    value: head,
    error,
    reload,
  } = useLoad(async (signal) => (await call(path, { method: 'HEAD', signal })).headers, `${path} ${round}`);
  const may = usePermissions({
    remove: [onObject('s3:DeleteObject', bucket, objectKey)],
    getTags: [onObject('s3:GetObjectTagging', bucket, objectKey, versionId)],
    putTags: [onObject('s3:PutObjectTagging', bucket, objectKey, versionId)],
    deleteTags: [onObject('s3:DeleteObjectTagging', bucket, objectKey, versionId)],
    listVersions: [listing('s3:ListBucketVersions', bucket, objectKey, true)],
  });
  useLayoutEffect(() => title.current?.focus(), [objectKey]);
  const name = objectKey.split('/').filter(Boolean).at(-1) ?? '';
  const removal = may.remove === true && versionId === undefined && (
    <button type="button" onClick={onRemove}>
      <Icon name="trash" /> {t('Delete')}
    </button>
  );
  return (
    <aside
      class="panel"
      aria-label={name}
      onKeyDown={(event) => {
        if (event.key === 'Escape' && !isSharing) onClose();
      }}
    >
      <header>
        <h2 ref={title} tabIndex={-1}>
          {name}
        </h2>
        <IconButton icon="close" label={t('Close')} onClick={onClose} />
      </header>
      {error !== undefined &&
        (error instanceof CallError && error.status === 404 ? (
          <p class="hint">
            {versionId === undefined && isVersioned
              ? t('This object has no current version.')
              : t('This object or version does not exist.')}
          </p>
        ) : (
          <Problem error={error} onRetry={() => void reload()} />
        ))}
      {error instanceof CallError && error.status === 403 && <div class="panel-actions">{removal}</div>}
      {head === undefined && error === undefined && <Waiting />}
      {head !== undefined && (
        <>
          <div class="panel-actions">
            <a
              class="button primary"
              href={addressOfObject(bucket, objectKey, attachment(objectKey, versionId))}
              download
            >
              <Icon name="download" /> {t('Download')}
            </a>
            <button type="button" onClick={() => setSharing(true)}>
              <Icon name="link" /> {t('Share')}
            </button>
            {removal}
          </div>
          <Preview
            key={`${path} ${round}`}
            round={round}
            bucket={bucket}
            objectKey={objectKey}
            size={Number(head.get('content-length'))}
            contentType={head.get('content-type') ?? ''}
            versionId={versionId}
          />
          <Facts head={head} objectKey={objectKey} />
          {props.hasObjectLock && (
            <Part title={t('Object Lock')}>
              <Lock
                key={`${path} ${round}`}
                bucket={bucket}
                objectKey={objectKey}
                versionId={head.get('x-amz-version-id') ?? 'null'}
              />
            </Part>
          )}
          {may.getTags === true && (
            <Part title={t('Tags')}>
              <Tags
                path={pathOf(bucket, objectKey, { tagging: '', versionId })}
                mayPut={may.putTags}
                mayDelete={may.deleteTags}
              />
            </Part>
          )}
        </>
      )}
      {isVersioned && may.listVersions === true && (
        <Part title={t('Versions')}>
          <Versions
            key={round}
            bucket={bucket}
            objectKey={objectKey}
            shownId={versionId}
            onShow={onShow}
            onChange={onChange}
          />
        </Part>
      )}
      {isSharing && (
        <Share bucket={bucket} objectKey={objectKey} versionId={versionId} onClose={() => setSharing(false)} />
      )}
    </aside>
  );
}

const Part = ({ title, children }: { readonly title: string; readonly children: ComponentChildren }): JSX.Element => (
  <section>
    <h3>{title}</h3>
    {children}
  </section>
);

/**
 * The standard headers to show. Cache-Control is left out: the console's server sets that header on each response, so
 * the value need not be the object's own.
 */
const STANDARD = ['Content-Encoding', 'Content-Disposition', 'Content-Language'];

/** The `expiry-date` in a header, as a local time. */
function expiryIn(header: string | null): string | null {
  const expiry = /expiry-date="([^"]+)"/.exec(header ?? '')?.[1];
  return expiry === undefined ? null : fullTime(expiry);
}

/** Describes the `x-amz-restore` header of an object whose data is in a remote tier. */
function restoreStatus(header: string | null): string | null {
  if (header === null) return null;
  const time = expiryIn(header);
  return time === null ? t('In progress') : t('Kept until {time}', { time });
}

function Facts({ head, objectKey }: { readonly head: Headers; readonly objectKey: string }): JSX.Element {
  const bytes = Number(head.get('content-length'));
  const meta = [...head].flatMap(([name, value]) =>
    name.startsWith('x-amz-meta-') ? [[name.slice(11), decodeHeader(value)] as const] : [],
  );
  const rows: readonly (readonly [string, string | null])[] = [
    [t('Object key'), objectKey],
    [t('Size'), `${size(bytes)}${bytes >= 1024 ? ` (${bytes.toLocaleString()} B)` : ''}`],
    [t('Last modified'), fullTime(head.get('last-modified') ?? '')],
    [t('Content type'), head.get('content-type')],
    ...STANDARD.map((name) => [name, decodeHeader(head.get(name) ?? '')] as const),
    ['ETag', (head.get('etag') ?? '').replaceAll('"', '')],
    [t('Version ID'), head.get('x-amz-version-id')],
    [t('Storage class'), head.get('x-amz-storage-class')],
    [t('Restored copy'), restoreStatus(head.get('x-amz-restore'))],
    [t('Replication'), head.get('x-amz-replication-status')],
    [t('Encryption'), head.get('x-amz-server-side-encryption')],
    [t('KMS key'), head.get('x-amz-server-side-encryption-aws-kms-key-id')],
    [t('Expires'), expiryIn(head.get('x-amz-expiration'))],
    ...meta,
  ];
  return (
    <dl class="facts">
      {rows.map(
        ([name, value]) =>
          value !== null &&
          value !== '' && (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}
