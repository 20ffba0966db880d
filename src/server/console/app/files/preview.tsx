/**
 * Object previews. No content can run scripts: images, audio and video use inert elements, text is inserted as text,
 * and the server's Content-Security-Policy blocks scripts in every response.
 */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { call } from '../base/http.js';
import { useLoad } from '../base/load.js';
import { addressOfObject, pathOf } from '../base/s3.js';
import { t } from '../base/text.js';
import { Problem, Waiting } from '../ui/notes.js';

interface PreviewProps {
  readonly bucket: string;
  readonly objectKey: string;
  readonly size: number;
  readonly contentType: string;
  readonly versionId: string | undefined;
  /**
   * A reload counter. It is part of the URL, so that the browser fetches the object again instead of using its cache.
   */
  readonly round: number;
}

type Kind = 'image' | 'video' | 'audio' | 'pdf' | 'text';

const BY_ENDING: Readonly<Record<Kind, RegExp>> = {
  image: /\.(png|jpe?g|gif|webp|avif|svg|bmp|ico)$/i,
  video: /\.(mp4|webm|mov|m4v|ogv)$/i,
  audio: /\.(mp3|ogg|oga|wav|flac|m4a|aac|opus)$/i,
  pdf: /\.pdf$/i,
  text: /\.(txt|md|json|jsonl|ndjson|xml|ya?ml|toml|ini|conf|cfg|csv|tsv|log|html?|css|[cm]?[jt]sx?|py|go|rs|java|kt|c|h|cc|cpp|hpp|sh|sql|rb|php|env|properties|diff|patch)$/i,
};
const TEXT_MAX = 256 * 1024;

export function kindOf(key: string, contentType: string): Kind | undefined {
  const [group = ''] = contentType.split('/');
  if (contentType === 'application/pdf') return 'pdf';
  if (group === 'image' || group === 'video' || group === 'audio' || group === 'text') return group;
  if (/^application\/(json|xml|javascript|yaml|x-sh|x-yaml|toml)/.test(contentType)) return 'text';
  return (Object.keys(BY_ENDING) as Kind[]).find((kind) => BY_ENDING[kind].test(key));
}

export function Preview({ bucket, objectKey, size, contentType, versionId, round }: PreviewProps): JSX.Element | null {
  const [isBroken, setBroken] = useState(false);
  const kind = kindOf(objectKey, contentType);
  const name = objectKey.split('/').at(-1) ?? '';
  const address = (type?: string): string =>
    addressOfObject(bucket, objectKey, { versionId, 'response-content-type': type, round: String(round) });
  const onError = (): void => setBroken(true);
  if (kind === undefined || size === 0) return null;
  if (isBroken)
    return <p class="hint preview-none">{t('The preview could not be loaded. Download the object to view it.')}</p>;
  // Browsers render an SVG only if it is served as `image/svg+xml`, so override the object's stored content type.
  const type = /\.svg$/i.test(objectKey) ? 'image/svg+xml' : undefined;
  if (kind === 'image') return <img class="preview" src={address(type)} alt={name} onError={onError} />;
  if (kind === 'video')
    return <video class="preview" src={address()} controls preload="metadata" aria-label={name} onError={onError} />;
  if (kind === 'audio')
    return <audio class="preview" src={address()} controls preload="metadata" aria-label={name} onError={onError} />;
  if (kind === 'pdf') return <iframe class="preview document" src={address('application/pdf')} title={name} />;
  return <TextPreview bucket={bucket} objectKey={objectKey} size={size} versionId={versionId} />;
}

function TextPreview({ bucket, objectKey, size, versionId }: Omit<PreviewProps, 'contentType' | 'round'>): JSX.Element {
  const path = pathOf(bucket, objectKey, { versionId });
  const range = { range: `bytes=0-${TEXT_MAX - 1}` };
  const { value, error, reload } = useLoad(
    async (signal) => (await call(path, { headers: range, signal })).text(),
    path,
  );
  if (error !== undefined) return <Problem error={error} onRetry={() => void reload()} />;
  if (value === undefined) return <Waiting />;
  return (
    <>
      <pre class="preview text" tabIndex={0} aria-label={t('Preview')}>
        {value}
      </pre>
      {size > TEXT_MAX && <p class="hint">{t('The preview is truncated.')}</p>}
    </>
  );
}
