import { parseKmsKeys } from '../../src/engine/content/index.js';
import { keysFor, type KeysFor } from '../../src/cli/offline/content/keys.js';

/** `kms` is as in MINIO_KMS_SECRET_KEY, and `master` as in MINIO_KMS_MASTER_KEY. */
export function contentKeys({
  kms,
  master,
  customer = [],
}: {
  readonly kms?: string | undefined;
  readonly master?: string | undefined;
  readonly customer?: readonly string[] | undefined;
}): KeysFor {
  return keysFor(parseKmsKeys({ secret: kms, master }), customer);
}
