/** The `--sftp KEY=VALUE` options, which are MinIO's. */
import type { KeyObject } from 'node:crypto';
import type { Algorithms, ParsedKey } from 'ssh2';
import { suggestion, switchOf, UsageError, type Log } from '../../shared/base/index.js';
import { parseListenAddress, type ListenAddress } from '../../shared/net/index.js';
import { readAuthorities, readHostKey } from './ssh/key-files.js';
import { SIGNATURE_ALGORITHMS } from './ssh/public-keys.js';

export interface SftpSettings {
  readonly address: ListenAddress;
  readonly hostKey: ParsedKey;
  readonly algorithms: Algorithms;
  readonly signatureAlgorithms: readonly string[];
  /** The CAs that sign user certificates. */
  readonly authorities: readonly KeyObject[];
  readonly allowsPasswords: boolean;
}

/**
 * For each option: `usual` is the default list, `optional` algorithms are used only if the option names them, and
 * `missing` algorithms are supported by MinIO but not by this server.
 */
const ALGORITHMS = {
  'kex-algos': {
    usual: [
      'curve25519-sha256', 'curve25519-sha256@libssh.org', 'ecdh-sha2-nistp256', 'ecdh-sha2-nistp384',
      'ecdh-sha2-nistp521', 'diffie-hellman-group14-sha256', 'diffie-hellman-group14-sha1',
    ],
    optional: ['diffie-hellman-group16-sha512', 'diffie-hellman-group1-sha1'],
    missing: [],
  },
  'cipher-algos': {
    usual: ['aes128-gcm@openssh.com', 'aes256-gcm@openssh.com', 'aes128-ctr', 'aes192-ctr', 'aes256-ctr'],
    // OpenSSH chooses ChaCha20 whenever it is offered, and ssh2 computes it much more slowly than AES.
    optional: ['chacha20-poly1305@openssh.com', 'aes128-cbc', '3des-cbc'],
    missing: ['arcfour', 'arcfour128', 'arcfour256'],
  },
  'mac-algos': {
    usual: [
      'hmac-sha2-256-etm@openssh.com', 'hmac-sha2-512-etm@openssh.com', 'hmac-sha2-256', 'hmac-sha2-512', 'hmac-sha1',
      'hmac-sha1-96',
    ],
    optional: [],
    missing: [],
  },
  'pub-key-algos': {
    usual: [...SIGNATURE_ALGORITHMS.keys()],
    optional: [],
    missing: ['ssh-dss', 'sk-ssh-ed25519@openssh.com', 'sk-ecdsa-sha2-nistp256@openssh.com'],
  },
}; // prettier-ignore

const OPTIONS = [
  'address',
  'ssh-private-key',
  'trusted-user-ca-key',
  'disable-password-auth',
  ...Object.keys(ALGORITHMS),
];

/** Parses the options and reads the key files. The last of a repeated option wins. Throws a UsageError. */
export async function readSftpSettings(words: readonly string[], log: Log): Promise<SftpSettings> {
  const options = new Map(words.map(parseOption));
  const keyFile = options.get('ssh-private-key');
  if (!keyFile)
    throw new UsageError(
      'the SFTP server needs a host key',
      "create one with ssh-keygen -t ed25519 -N '' -f FILE, and add --sftp ssh-private-key=FILE",
    );
  const isPasswordOff = switchOf(options.get('disable-password-auth') ?? 'false');
  if (isPasswordOff === undefined) throw new UsageError('--sftp disable-password-auth must be true or false');
  const chosen = (option: keyof typeof ALGORITHMS): string[] => chooseAlgorithms(option, options.get(option), log);
  const caFile = options.get('trusted-user-ca-key');
  return {
    address: parseListenAddress(options.get('address') ?? ':8022', '--sftp address='),
    algorithms: {
      kex: chosen('kex-algos'),
      cipher: chosen('cipher-algos'),
      hmac: chosen('mac-algos'),
      compress: ['none'],
    } as Algorithms,
    signatureAlgorithms: chosen('pub-key-algos'),
    hostKey: await readHostKey(keyFile),
    authorities: caFile ? await readAuthorities(caFile) : [],
    allowsPasswords: !isPasswordOff,
  };
}

function parseOption(word: string): [name: string, value: string] {
  const [name = '', value] = word.split(/=(.*)/s);
  if (value === undefined)
    throw new UsageError(`--sftp ${word} is not in the form KEY=VALUE`, 'use, for example, --sftp address=:8022');
  if (!OPTIONS.includes(name)) throw new UsageError(`--sftp has no option ${name}`, suggestion(name, OPTIONS));
  return [name, value];
}

function chooseAlgorithms(option: keyof typeof ALGORITHMS, text: string | undefined, log: Log): string[] {
  const { usual, optional, missing }: Record<'usual' | 'optional' | 'missing', string[]> = ALGORITHMS[option];
  if (text === undefined) return usual;
  const supported = [...usual, ...optional];
  const names = text.split(',').flatMap((name) => name.trim().toLowerCase() || []);
  const others = names.filter((name) => !supported.includes(name));
  const problem = `--sftp ${option} does not support ${others.join(', ') || 'an empty list'}`;
  if (others.length === names.length || others.some((name) => !missing.includes(name)))
    throw new UsageError(problem, `choose from ${supported.join(', ')}`);
  if (others.length > 0) log.warn(`${problem}; clients must use one of the other algorithms in the list`);
  // ssh2 announces a fixed list of signature algorithms, whatever is configured. Clients choose rsa-sha2-256 from it,
  // and are refused if that is not allowed.
  if (names.includes('rsa-sha2-512') && !names.includes('rsa-sha2-256'))
    log.warn(`--sftp ${option} must also list rsa-sha2-256, or most clients cannot log in with RSA keys`);
  return names.filter((name) => supported.includes(name));
}
