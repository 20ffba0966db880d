/**
 * On each connection, two nodes prove to each other that they know the cluster's root credentials:
 *
 *   1. The dialing side requests an HTTP/1.1 upgrade with a hello: protocol version, connection kind, its name, the
 *      name it dials, its process ID, its clock, a fresh nonce.
 *   2. The other side responds 101 with its hello. Neither side is authenticated yet, so the responder spends no
 *      resources on the connection other than its socket.
 *   3. The dialing side sends its proof: HMAC-SHA-256 over both hellos and, under TLS, over the channel binding
 *      (RFC 9266, which defeats a man in the middle with any certificate).
 *   4. Only a correct proof gets a proof in return, with a byte that says whether the connection is accepted.
 *
 * The HMAC key is derived from the root credentials by HKDF. The record keys, which protect the records (units of
 * traffic) that follow the handshake, are derived from that key and both hellos. A proof cannot be replayed: it covers
 * both nonces, both names and both process IDs.
 */
import { createHash, createHmac, hkdfSync, timingSafeEqual, type BinaryLike } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { TLSSocket } from 'node:tls';

import type { ConnectionKind } from './peer.js';
import { FIRST_VERSION } from './versions.js';

export const PEER_PATH = '/minio/mts/peer/v1';
export const PEER_PROTOCOL = 'mts-peer';
export const HELLO_HEADER = 'x-mts-peer';
/**
 * Marks a connection from a request worker, an additional process of a node that serves S3 requests. A worker of the
 * other node may accept it instead of the main process. The proofs do not cover this header.
 */
export const WORKER_HEADER = 'x-mts-worker';

export const PROOF_BYTES = 32;
/** The response to the proof: a status and the responder's own proof. */
export const STATUS_BYTES = 1 + PROOF_BYTES;
export const HANDSHAKE_STATUS = { welcome: 0, credentials: 1, clock: 2 } as const;

export interface Hello {
  readonly version: number;
  readonly connectionKind: ConnectionKind;
  /** The sender. */
  readonly node: string;
  /** The recipient. */
  readonly to: string;
  readonly processId: string;
  readonly timeMs: number;
  /** 32 bytes in hexadecimal. */
  readonly nonce: string;
}

/** Fields have bounded lengths and restricted character sets: nothing else is parsed before authentication. */
const HELLO =
  /^(\d{1,5}) (control|data) ([\w.:[\]%-]{1,300}) ([\w.:[\]%-]{1,300}) ([\w-]{1,64}) (\d{1,15}) ([0-9a-f]{64})$/;

/**
 * Release 0.6 accepts only hellos whose version field is 1. So a hello of version 2 also has 1 in that field, and shows
 * its real version by starting its nonce with this marker. The proofs cover the nonce, so a man in the middle cannot
 * remove the marker to downgrade the nodes to version 1, which does not encrypt.
 */
const VERSION_2_MARKER = Buffer.from('mts-v002').toString('hex');

export function formatHello({ version, connectionKind, node, to, processId, timeMs, nonce }: Hello): string {
  const [first, last] =
    version === 2 ? [FIRST_VERSION, VERSION_2_MARKER + nonce.slice(VERSION_2_MARKER.length)] : [version, nonce];
  return [first, connectionKind, node, to, processId, Math.round(timeMs), last].join(' ');
}

/** undefined if the text is not a hello of any version. */
export function parseHello(text: string | undefined): Hello | undefined {
  const match = HELLO.exec(text ?? '');
  if (match === null) return undefined;
  const [, version, connectionKind, node = '', to = '', processId = '', timeMs, nonce = ''] = match;
  return {
    version: Number(version) === FIRST_VERSION && nonce.startsWith(VERSION_2_MARKER) ? 2 : Number(version),
    connectionKind: connectionKind === 'control' ? 'control' : 'data',
    node,
    to,
    processId,
    timeMs: Number(timeMs),
    nonce,
  };
}

/** The key that all nodes of a cluster have, from the root user's name and password. */
export function internodeKey(accessKey: string, secretKey: string): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', secretKey, accessKey, 'mts-internode', 32));
}

/** Used instead of `channelOf` for a socket that no other machine can reach, so that its records need no keys. */
export const LOCAL_CHANNEL = 'local';

/** The channel binding that the proofs cover: key material of the TLS session in hexadecimal, or else `plain`. */
export function channelOf(socket: Duplex): string {
  return socket instanceof TLSSocket
    ? socket.exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0)).toString('hex')
    : 'plain';
}

/** Proofs and keys of one connection. */
export class Handshake {
  readonly #transcript: Uint8Array;

  constructor(
    readonly key: Uint8Array,
    hellos: { readonly dialing: string; readonly answering: string },
    /** See `channelOf`. */
    private readonly channel: string,
  ) {
    this.#transcript = createHash('sha256').update([hellos.dialing, hellos.answering, channel].join('\n')).digest();
  }

  get dialingProof(): Uint8Array {
    return this.#proof('dialing');
  }

  responderProof(handshakeStatus: number): Uint8Array {
    return this.#proof(`answering ${handshakeStatus}`);
  }

  /** The record keys; undefined under TLS, which protects the records, and on a local socket. */
  sealKeys(): { readonly dialing: Uint8Array; readonly answering: Uint8Array } | undefined {
    if (this.channel !== 'plain') return undefined;
    const derive = (side: string): Uint8Array =>
      new Uint8Array(hkdfSync('sha256', this.key, this.#transcript, `mts records ${side}`, 32));
    return { dialing: derive('dialing'), answering: derive('answering') };
  }

  #proof(side: BinaryLike): Uint8Array {
    return createHmac('sha256', this.key).update(side).update(this.#transcript).digest();
  }
}

/** Compares in constant time. */
export function isSameProof(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && timingSafeEqual(a, b);
}

/** Reads exactly `count` bytes, and leaves the rest in the socket. Rejects if it ends or `signal` aborts first. */
export function readExactly(socket: Socket, count: number, signal: AbortSignal): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const finish = (end: () => void): void => {
      socket.off('readable', look).off('close', onClose).off('end', onClose);
      signal.removeEventListener('abort', onAbort);
      end();
    };
    const onClose = (): void => finish(() => reject(new Error('the peer closed the connection')));
    const onAbort = (): void =>
      finish(() => reject(signal.reason instanceof Error ? signal.reason : new Error('aborted')));
    const look = (): void => {
      const bytes = socket.read(count) as Buffer | null;
      if (bytes === null) return;
      if (bytes.length === count) finish(() => resolve(bytes));
      else finish(() => reject(new Error('the peer closed the connection')));
    };
    if (signal.aborted || socket.destroyed) {
      reject(signal.reason instanceof Error ? signal.reason : new Error('the peer closed the connection'));
      return;
    }
    socket.on('readable', look).on('close', onClose).on('end', onClose);
    signal.addEventListener('abort', onAbort, { once: true });
    look();
  });
}
