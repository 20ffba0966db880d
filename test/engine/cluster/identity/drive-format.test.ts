import { expect, it } from 'vitest';
import { requestFormat } from '../../../../src/engine/cluster/index.js';
import { RemoteDrive } from '../../../../src/engine/drive/index.js';
import { StorageError } from '../../../../src/shared/base/index.js';
import { PeerError, type Peer } from '../../../../src/shared/net/index.js';

it.each([
  ['offline', new PeerError('unreachable', 'the connection was lost')],
  ['missing', new StorageError('drive-not-found', 'its root directory does not exist')],
])(
  'a drive of another node counts as offline if the connection is lost, and as missing if its directory does not exist: %s',
  async (kind, error) => {
    const peer = { state: { kind: 'connected' }, onChange: () => () => {}, call: () => Promise.reject(error) };
    const drive = new RemoteDrive({ peer: peer as unknown as Peer, endpoint: 'http://node/drive', path: '/drive' });
    expect(await requestFormat(drive)).toMatchObject({ kind });
  },
);
