/** The real `Documents` class, on a store that keeps its files in a Map. */
import { LocalLocker, type Locker } from '../../../src/engine/cluster/index.js';
import { Documents, type ObjectStore } from '../../../src/engine/store/index.js';
import { StorageError } from '../../../src/shared/base/index.js';

interface Options {
  readonly locker?: Locker;
  readonly nowMs?: number;
  /** Called before each access; it fails the access by throwing. */
  readonly onAccess?: (path: string) => void;
}

export function memoryDocuments(
  files: Map<string, Uint8Array>,
  { locker = new LocalLocker(), nowMs = 0, onAccess }: Options = {},
): Documents {
  const reach = (path: string): Promise<void> => Promise.resolve().then(() => onAccess?.(path));
  const modTimeNs = BigInt(nowMs) * 1_000_000n;
  const store = {
    locker,
    async list(_: string, { prefix }: { prefix: string }) {
      await reach(prefix);
      const keys = [...files.keys()].filter((key) => key.startsWith(prefix)).sort();
      return { objects: keys.map((key) => ({ key, modTimeNs, metaUser: new Map() })), isTruncated: false };
    },
    async open(_: string, path: string) {
      await reach(path);
      const bytes = files.get(path);
      if (bytes === undefined) throw new StorageError('object-not-found', `${path} does not exist`);
      return { info: { modTimeNs }, read: () => [bytes] };
    },
    under: () => store,
    async put(_: string, path: string, { stream }: Parameters<ObjectStore['put']>[2]) {
      await reach(path);
      const chunks: Uint8Array[] = [];
      for await (const chunk of stream) chunks.push(chunk);
      files.set(path, Buffer.concat(chunks));
    },
    delete: (_: string, path: string) => reach(path).then(() => files.delete(path)),
  };
  return new Documents(store as never);
}
