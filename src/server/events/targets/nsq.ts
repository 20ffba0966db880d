/**
 * NSQ: each event is a message on one topic, which nsqd confirms. This file implements the protocol itself, because it
 * is small and has no maintained client library.
 */
import { connect as connectPlainly, isIP, type Socket } from 'node:net';
import { connect as connectSafely } from 'node:tls';

import { RejectedError } from '../receiver.js';
import { messageOf } from '../record.js';
import { targetKind } from '../target.js';
import { connectionFault } from './connection-fault.js';
import { serviceTls } from './service-tls.js';

const PORT = 4150;
/** The heartbeat interval of nsqd. */
const SIGN_MS = 4000;
const SILENCE_MS_MAX = 10_000;
const ANSWER_MAX = 64 * 1024;

export const nsq = targetKind('notify_nsq', 'nsq', async (settings, authorities) => {
  const [address, topic] = [settings.text('nsqd_address'), settings.text('topic')];
  if (!/^[.a-zA-Z0-9_-]{1,64}(#ephemeral)?$/.test(topic))
    throw new Error(
      'an NSQ topic consists of up to 64 letters, digits, dots, hyphens and underscores: correct `topic`',
    );
  const isTls = settings.isOn('tls');
  const tls = isTls ? await serviceTls(authorities, {}, settings.isOn('tls_skip_verify')) : undefined;
  const { hostname, port } = new URL(`nsq://${address}`);
  const host = hostname.replaceAll(/[[\]]/g, '');
  const plain = connectPlainly({ host, port: Number(port) || PORT, noDelay: true });
  let link = new NsqdLink(plain);
  try {
    plain.write('  V2');
    const wish = { client_id: 'mts', feature_negotiation: true, heartbeat_interval: SIGN_MS, tls_v1: isTls };
    const has = JSON.parse(await link.request('IDENTIFY', JSON.stringify(wish))) as {
      readonly tls_v1: boolean;
      readonly auth_required: boolean;
    };
    if (isTls && !has.tls_v1) throw new Refusal('TLS is not enabled on nsqd: set `tls` to off');
    if (tls !== undefined) {
      plain.removeAllListeners('data');
      // Without `host`, Node verifies the certificate of an IP address against `localhost`.
      link = new NsqdLink(
        connectSafely({ socket: plain, host, ...tls, ...(isIP(host) === 0 && { servername: host }) }),
      );
      await link.answer();
    }
    if (has.auth_required)
      throw new Refusal('nsqd requires authentication, which is not supported: use an nsqd without it');
  } catch (error) {
    plain.destroy();
    throw refusal(error, address);
  }
  return {
    async send(event) {
      await link.request(`PUB ${topic}`, messageOf(event)).catch((error: unknown) => {
        throw refusal(error, address);
      });
    },
    close() {
      link.socket.destroy();
      return Promise.resolve();
    },
  };
});

/** An error whose message is ready for the operator: nsqd's own error text, or a fault with its remedy. */
class Refusal extends Error {}

const refusal = (error: unknown, address: string): Error =>
  error instanceof Refusal || error instanceof RejectedError ? error : connectionFault(error, address);

interface Asker {
  readonly resolve: (answer: string) => void;
  readonly reject: (error: Error) => void;
}

/** A connection to nsqd, which responds to commands in order. */
class NsqdLink {
  readonly #askers: Asker[] = [];
  #unread = Buffer.alloc(0);
  #fault: Error | undefined;

  constructor(readonly socket: Socket) {
    socket.setTimeout(SILENCE_MS_MAX, () => socket.destroy(Object.assign(new Error(), { code: 'ETIMEDOUT' })));
    socket.on('data', (bytes: Buffer) => this.#read(bytes));
    socket.on('error', (error) => this.#end(error));
    socket.on('close', () => this.#end(Object.assign(new Error(), { code: 'ECONNRESET' })));
  }

  /** Resolves with the response; rejects on an nsqd error or when the connection closes. */
  request(command: string, body: string): Promise<string> {
    const size = Buffer.alloc(4);
    size.writeUInt32BE(Buffer.byteLength(body));
    this.socket.write(Buffer.concat([Buffer.from(`${command}\n`), size, Buffer.from(body)]));
    return this.answer();
  }

  answer(): Promise<string> {
    return new Promise((resolve, reject) => {
      if (this.#fault === undefined) this.#askers.push({ resolve, reject });
      else reject(this.#fault);
    });
  }

  /** A frame is its size, its type (0 for a response, 1 for an error) and the text. */
  #read(bytes: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, bytes]);
    while (this.#unread.length >= 8) {
      const end = 4 + this.#unread.readUInt32BE(0);
      if (end > ANSWER_MAX) {
        this.#end(new Refusal('the service at this address is not nsqd: correct `nsqd_address`'));
        return;
      }
      if (this.#unread.length < end) return;
      const [isError, text] = [this.#unread.readUInt32BE(4) === 1, this.#unread.toString('utf8', 8, end)];
      this.#unread = this.#unread.subarray(end);
      if (text === '_heartbeat_') this.socket.write('NOP\n');
      else if (isError) this.#fail(text);
      else this.#askers.shift()?.resolve(text);
    }
  }

  /**
   * nsqd closes the connection after an error, so all pending commands fail. Only the oldest of them caused the error,
   * so only that one can get a RejectedError.
   */
  #fail(text: string): void {
    const message = `nsqd error: ${text}${text.includes('TLS required') ? ': set `tls` to on' : ''}`;
    if (text.startsWith('E_BAD_MESSAGE'))
      this.#askers.shift()?.reject(new RejectedError(message, { closesConnection: true }));
    this.#end(new Refusal(message));
  }

  #end(fault: Error): void {
    this.#fault ??= fault;
    for (const { reject } of this.#askers.splice(0)) reject(this.#fault);
  }
}
