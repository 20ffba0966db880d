/** Request parameters for listening to bucket notifications. */
import { checkFilterValue, isEventPattern, unknownEventMessage, type KeyFilter } from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import type { RawRequest } from '../request/request.js';

export interface ListenParameters extends KeyFilter {
  readonly events: readonly string[];
  /**
   * The interval at which an empty JSON record is sent as a keep-alive. If undefined, the keep-alive is a space, sent
   * at a fixed interval.
   */
  readonly pingSeconds: number | undefined;
}

/** @throws S3Error InvalidArgument */
export function listenParameters({ target: { query } }: RawRequest): ListenParameters {
  const all = (name: string): string[] => query.pairs.flatMap(([key, value]) => (key === name ? [value] : []));
  const filter = (name: string): string => {
    const [value = '', ...more] = all(name);
    if (more.length > 0) throw new S3Error('InvalidArgument', `${name} can be given only once.`);
    return checkFilterValue(value);
  };
  const events = all('events').filter((name) => name !== '');
  const unknown = events.find((name) => !isEventPattern(name));
  if (unknown !== undefined) throw new S3Error('InvalidArgument', unknownEventMessage(unknown));
  const ping = query.get('ping') ?? '';
  if (ping !== '' && !/^[1-9]\d{0,5}$/.test(ping))
    throw new S3Error('InvalidArgument', 'ping must be a number of seconds.');
  return {
    events,
    prefix: filter('prefix'),
    suffix: filter('suffix'),
    pingSeconds: ping === '' ? undefined : Number(ping),
  };
}
