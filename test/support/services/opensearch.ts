/** A real OpenSearch without plug-ins, and therefore without authentication. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync } from 'node:fs';
import { join } from 'node:path';

import type { EventRecord } from '../../../src/server/events/index.js';
import type { EventService } from './event-service.js';
import type { NamespaceRows } from '../contracts/namespace-format.js';
import { reservePort } from '../ports.js';
import { ServiceProcess, UNPRIVILEGED, type ServiceCommand } from './service-process.js';

/** From test/support/setup/install-tools.sh. */
const PROGRAM = join(import.meta.dirname, '../../../node_modules/.cache/test-services/opensearch-2.19.3');

interface Found {
  readonly _id: string;
  readonly _source: { readonly Records: readonly EventRecord[] };
}

export class OpenSearch extends ServiceProcess implements EventService {
  /** A developer's machine may lack Maven, which installs OpenSearch, but CI must have it. */
  static readonly isThere = process.env['CI'] !== undefined || existsSync(PROGRAM);

  private constructor(
    port: number,
    private readonly nodePort: number,
  ) {
    super('opensearch', port);
  }

  static async start(): Promise<OpenSearch> {
    const server = new OpenSearch(await reservePort(), await reservePort());
    // The unprivileged user who runs the program may be unable to read the checkout.
    cpSync(PROGRAM, join(server.folder, 'program'), { recursive: true });
    if (UNPRIVILEGED !== undefined)
      execFileSync('chown', ['-R', `${UNPRIVILEGED.uid}:${UNPRIVILEGED.gid}`, server.folder]);
    await server.listen();
    return server;
  }

  get settings(): EventService['settings'] {
    return { url: `http://127.0.0.1:${this.port}`, index: 'events', format: 'access' };
  }

  protected get command(): ServiceCommand {
    const home = join(this.folder, 'program');
    const properties = {
      'java.security.manager': 'allow',
      'java.io.tmpdir': this.folder,
      'opensearch.path.home': home,
      'opensearch.path.conf': join(home, 'config'),
      'opensearch.distribution.type': 'zip',
      'opensearch.bundled_jdk': 'false',
    };
    const options = {
      'network.host': '127.0.0.1',
      'http.port': this.port,
      'transport.port': this.nodePort,
      'discovery.type': 'single-node',
      'path.data': join(this.folder, 'data'),
      'cluster.routing.allocation.disk.threshold_enabled': false,
    };
    return {
      program: 'java',
      args: [
        // JVM options that favor a quick start over speed.
        ...['-Xmx512m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', join(home, 'lib/*')],
        ...Object.entries(properties).map(([name, value]) => `-D${name}=${value}`),
        'org.opensearch.bootstrap.OpenSearch',
        ...Object.entries(options).map(([name, value]) => `-E${name}=${value}`),
      ],
      user: UNPRIVILEGED,
    };
  }

  protected override isUp(): Promise<boolean> {
    return this.query('GET', '/_cluster/health').then(
      () => true,
      () => false,
    );
  }

  async query(method: string, path: string, body?: object): Promise<unknown> {
    const answer = await fetch(`http://127.0.0.1:${this.port}${path}`, {
      method,
      headers: { 'content-type': 'application/json' },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    });
    if (!answer.ok) throw new Error(await answer.text());
    return answer.json();
  }

  /** Returns the documents of the index, in the order in which they were written. */
  async documents(index: string): Promise<readonly Found[]> {
    await this.query('POST', `/${index}/_refresh`);
    const found = await this.query('GET', `/${index}/_search?size=10000&sort=_seq_no`);
    return (found as { readonly hits: { readonly hits: readonly Found[] } }).hits.hits;
  }

  async received(): Promise<readonly EventRecord[]> {
    return (await this.documents('events')).flatMap(({ _source }) => _source.Records);
  }

  async objects(index: string): Promise<NamespaceRows> {
    const documents = await this.documents(index);
    return new Map(
      documents.map(({ _source: { Records } }) => {
        const [{ s3 }] = Records as [EventRecord];
        return [`${s3.bucket.name}/${decodeURIComponent(s3.object.key.replaceAll('+', ' '))}`, Records];
      }),
    );
  }
}
