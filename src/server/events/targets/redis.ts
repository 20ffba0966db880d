/** Redis: one key, which is a hash with a field for each object, or a list of events. */
import { errorMessage } from '../../../shared/base/index.js';
import { RejectedError } from '../receiver.js';
import type { SentEvent } from '../record.js';
import { targetKind } from '../target.js';
import { connectionFault } from './connection-fault.js';
import { gather } from './gather.js';
import { recordsOf, sortEvents } from './kept-events.js';

const ANSWER_MS_MAX = 10_000;
const PORT = 6379;

export const redis = targetKind('notify_redis', 'redis', async (settings) => {
  const [address, key] = [settings.text('address'), settings.text('key')];
  if (address === '' || key === '') throw new Error('`address` and `key` must both be set');
  const [user, password] = [settings.text('user'), settings.text('password')];
  const { hostname, port } = new URL(`redis://${address}`);
  const isHash = settings.text('format') === 'namespace';
  const { Redis } = await import('ioredis');
  const client = new Redis({
    host: hostname.replaceAll(/[[\]]/g, ''),
    port: Number(port) || PORT,
    connectTimeout: ANSWER_MS_MAX,
    commandTimeout: ANSWER_MS_MAX,
    lazyConnect: true,
    disableClientInfo: true,
    enableReadyCheck: false,
    enableOfflineQueue: false,
    retryStrategy: null,
  });
  let fault: unknown;
  client.on('error', (error) => (fault ??= error));
  const enter = async (): Promise<string> => {
    await client.connect();
    // Send AUTH here instead of giving the client the password, because the client would log a failure to the console.
    if (user !== '' || password !== '') await client.call('AUTH', ...(user === '' ? [] : [user]), password);
    await client.client('SETNAME', 'mts');
    return client.type(key);
  };
  const type = await enter().catch((error: unknown) => {
    client.disconnect();
    throw (error as Error).name === 'ReplyError' ? refusal(error as Error) : connectionFault(fault ?? error, address);
  });
  const wanted = isHash ? 'hash' : 'list';
  if (type !== 'none' && type !== wanted) {
    client.disconnect();
    throw new Error(`"${key}" is a ${type}, not a ${wanted}: set \`key\` to another name, or change \`format\``);
  }
  const write = async (events: readonly SentEvent[]): Promise<void> => {
    const { kept, gone } = sortEvents(events, isHash);
    if (!isHash) await client.rpush(key, ...kept.map(entryOf));
    else if (kept.length > 0) await client.hset(key, ...kept.flatMap((event) => [event.path, recordsOf(event)]));
    if (gone.length > 0) await client.hdel(key, ...gone.map(({ path }) => path));
  };
  return {
    send: gather<SentEvent>((events) =>
      write(events).catch((error: unknown) => {
        if (!errorMessage(error).includes('invalid bulk length')) throw refusal(error as Error);
        throw new RejectedError('the event exceeds `proto-max-bulk-len` of Redis', { closesConnection: true });
      }),
    ),
    close() {
      client.disconnect();
      return Promise.resolve();
    },
  };
});

/** The element that is appended to the Redis list for an event, with format `access`. */
const entryOf = ({ record, time }: SentEvent): string => `[{"Event":[${record}],"EventTime":${JSON.stringify(time)}}]`;

/** By the prefix of the Redis error. */
const REFUSALS: Readonly<Record<string, string>> = {
  'WRONGPASS ': 'authentication failed: check `user` and `password`',
  'NOAUTH ': 'Redis requires a password: set `password`',
  'ERR AUTH ': 'Redis has no password configured: clear `password`',
};

/**
 * Replaces a Redis error with a new one, because the client's error object holds the command, including the password.
 */
function refusal({ message }: Error): Error {
  const known = Object.keys(REFUSALS).find((start) => message.startsWith(start));
  return new Error(REFUSALS[known ?? ''] ?? message);
}
