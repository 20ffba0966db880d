/** Converts the `meta` of xl.json and fs.json to the current model. */
import { isInternalName } from './xl-meta/meta-sys.js';

/** The name under which the first MinIO releases stored the ETag. If both are present, it overrides `etag`. */
const MD5_NAME = 'md5Sum';

/** Splits `meta` into the client's metadata and MinIO's internal metadata, which xl.meta stores separately. */
export function splitOldMetadata(meta: ReadonlyMap<string, string>): {
  readonly metaUser: Map<string, string>;
  readonly metaSys: Map<string, Uint8Array>;
} {
  const metaUser = new Map<string, string>();
  const metaSys = new Map<string, Uint8Array>();
  for (const [name, value] of meta) {
    if (isInternalName(name)) metaSys.set(name, Buffer.from(value));
    else if (name !== MD5_NAME) metaUser.set(name, value);
  }
  const md5 = meta.get(MD5_NAME);
  if (md5 !== undefined && md5 !== '') metaUser.set('etag', md5);
  return { metaUser, metaSys };
}
