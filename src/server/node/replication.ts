/** Bucket replication of a node. */
import { Replication } from '../../replication/index.js';
import type { Closing } from '../closing.js';

export function openReplication(options: ConstructorParameters<typeof Replication>[0], services: Closing): Replication {
  const replication = new Replication(options);
  services.defer(() => replication.close());
  return replication;
}
