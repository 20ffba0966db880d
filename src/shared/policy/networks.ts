/** Normalizes the IP addresses and CIDR ranges in policy conditions. */
import { isIP } from 'node:net';

const MAPPED_IPV4 = /^::ffff:(\w+):(\w+)$/;

/** The network in the one spelling that MinIO stores, always with its prefix length. Any other text is returned as is. */
export function networkOf(text: string): string {
  const [, address = '', digits] = /^([^/%]*)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const most = isIP(address) === 4 ? 32 : 128;
  const length = Number(digits ?? most);
  if (isIP(address) === 0 || length > most) return text;
  const masked = (groups: readonly string[], radix: number, bits: number): string[] =>
    groups.map((group, index) => {
      const hostBits = bits - Math.min(Math.max(length - bits * index, 0), bits);
      return ((parseInt(group, radix) >> hostBits) << hostBits).toString(radix);
    });
  if (most === 32) return `${masked(address.split('.'), 10, 8).join('.')}/${length}`;
  const [head = [], tail = []] = compressed(address)
    .split('::')
    .map((part) => part.match(/\w+/g) ?? []);
  const zeros = Array<string>(8 - head.length - tail.length).fill('0');
  const network = compressed(masked([...head, ...zeros, ...tail], 16, 16).join(':'));
  const halves = MAPPED_IPV4.exec(network)?.slice(1);
  if (halves === undefined) return `${network}/${length}`;
  return `${halves.flatMap((half) => [parseInt(half, 16) >> 8, parseInt(half, 16) & 255]).join('.')}/${length - 96}`;
}

const compressed = (address: string): string => new URL(`http://[${address}]`).host.slice(1, -1);
