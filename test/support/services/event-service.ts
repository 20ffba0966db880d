/** The interface of the test services, and the events and targets that tests and benchmarks use with them. */
import { SystemClock, silentLog } from '../../../src/shared/base/index.js';
import { Settings } from '../../../src/shared/config/index.js';
import {
  eventRecord,
  EventTargets,
  tryTarget,
  type DeliveryState,
  type EventRecord,
} from '../../../src/server/events/index.js';

/** A service on a loopback port, with data of its own that outlive its process. */
export interface EventService extends AsyncDisposable {
  /** The settings of a target that sends every event to this service, in the format `access` if there is a choice. */
  readonly settings: Readonly<Record<string, string>>;
  /** Records of all that it has received, in order. */
  received(): Promise<readonly EventRecord[]>;
  /** Ends its process as a power cut does. */
  end(): Promise<void>;
  /** Starts it again, at the same address. */
  listen(): Promise<void>;
  /** Makes it reject events of more than 1 MiB, unless it already does. */
  limitEventSize?(): Promise<void>;
}

const CAUSE = { principal: 'ada', address: '127.0.0.1', userAgent: 'test', requestId: '1', hostId: '2' };
const ORIGIN = { region: '', deploymentId: 'a', endpoint: 'http://127.0.0.1:9000' };

/** The nth change of an object. */
export function change(key: string, count: number): EventRecord {
  const content = { size: count, etag: 'ab', metadata: new Map([['content-type', 'text/plain']]) };
  const happening = { name: 's3:ObjectCreated:Put', bucket: 'photos', key, modTimeNs: BigInt(count) } as const;
  return eventRecord(happening, CAUSE, ORIGIN, Date.UTC(2026, 0, 1) + count, content);
}

const settingsFor = (kind: string, settings: EventService['settings']): Settings =>
  new Settings(
    {},
    {
      [`notify_${kind}`]: {
        primary: Object.entries({ enable: 'on', ...settings }).map(([key, value]) => ({ key, value })),
      },
    },
  );

/** @param folder the queue directory; without one, the queue is in memory */
export const openTargets = (kind: string, settings: EventService['settings'], folder?: string): Promise<EventTargets> =>
  EventTargets.open(settingsFor(kind, settings), {
    folder,
    authorities: [],
    clock: new SystemClock(),
    log: silentLog,
  });

/** Tests the connection, as a change of the settings does. `kind` is `webhook` for `notify_webhook`. */
export const testConnection = (
  kind: string,
  settings: EventService['settings'],
  authorities: readonly string[] = [],
): Promise<void> => tryTarget(settingsFor(kind, settings), `notify_${kind}`, 'primary', authorities);

export const stateOf = (targets: EventTargets): DeliveryState | undefined => [...targets.states().values()][0];
