/** Bucket replication in a node's main process. */
import { ReplicationConfiguration, type ConfigurationOptions } from './configuration.js';
import { TargetClients } from './target-clients.js';

interface ReplicationOptions extends Omit<ConfigurationOptions, 'clients' | 'onChange'> {
  readonly authorities: readonly string[];
}

export class Replication {
  readonly configuration: ReplicationConfiguration;
  readonly #clients: TargetClients;

  constructor(options: ReplicationOptions) {
    this.#clients = new TargetClients(options.authorities);
    this.configuration = new ReplicationConfiguration({
      ...options,
      clients: this.#clients,
      onChange: () => Promise.resolve(),
    });
  }

  close(): Promise<void> {
    this.#clients.close();
    return Promise.resolve();
  }
}
