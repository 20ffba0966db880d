/** Every parser that reads bytes of clients, fed with mutations of good input from a seed: it may refuse, never crash or hang. */
import type { IncomingMessage } from 'node:http';
import { describe, expect, it } from 'vitest';
import { authenticate } from '../../../src/server/s3/signature/auth.js';
import { toS3Error } from '../../../src/server/s3/errors.js';
import { parseTarget } from '../../../src/server/s3/request/query.js';
import { SigningKeys } from '../../../src/server/s3/signature/sigv4/signing-key.js';
import { ChunkParser } from '../../../src/server/s3/signature/sigv4/chunk-parser.js';
import { parseXml } from '../../../src/shared/encoding/xml/reader.js';
import { generator, mutate } from '../../support/fuzzing.js';
import { ACCESS_KEY, NOW_MS, SECRET_KEY } from '../../support/servers/api-fixture.js';
import { encodeChunks, presign, sign } from '../../support/clients/requester.js';

// Most rounds end in an error; its stack is of no use and would cost half of the time.
Error.stackTraceLimit = 0;

/** Runs a parser over mutated input. @returns how often it accepted */
function fuzz(
  rounds: number,
  seed: number,
  samples: readonly Buffer[],
  tokens: readonly string[],
  parse: (bytes: Buffer, random: () => number) => void,
): number {
  const random = generator(seed);
  let accepted = 0;
  for (let round = 0; round < rounds; round++) {
    const sample = samples[round % samples.length];
    if (!sample) continue;
    const bytes = mutate(sample, random, tokens);
    try {
      parse(bytes, random);
      accepted++;
    } catch (error) {
      if (toS3Error(error).status >= 500)
        throw new Error(`seed ${seed}, round ${round}: ${JSON.stringify(bytes.toString('latin1'))}`, { cause: error });
    }
  }
  return accepted;
}

for (const { rounds, tags } of [
  { rounds: 5000, tags: [] },
  { rounds: 100_000, tags: ['soak'] },
])
  describe(`${rounds} mutated inputs`, { tags }, () => {
    it('to the XML reader are each parsed or refused', () => {
      const samples = [
        '<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Quiet>true</Quiet><Object><Key>a&amp;b</Key></Object></Delete>',
        '<?xml version="1.0" encoding="UTF-8"?><CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"x"</ETag></Part></CompleteMultipartUpload>',
        '<!-- c --><a:Tagging xmlns:a="b"><a:TagSet><![CDATA[<x>]]></a:TagSet></a:Tagging>',
      ].map((text) => Buffer.from(text));
      const tokens = [
        '<!DOCTYPE a [<!ENTITY b "c">]>',
        '&b;',
        '&#0;',
        '&#xffffff;',
        '<a>',
        '</a>',
        '<![CDATA[',
        ']]>',
        '<?x ',
        '?>',
        '--',
        '"',
        "'",
        '<',
        '>',
        '\0',
        '\ufeff',
      ];
      expect(fuzz(rounds, 1, samples, tokens, (bytes) => parseXml(bytes))).toBeGreaterThan(100);
    });

    it('to the aws-chunked decoder are each decoded or refused, wherever the input is split in two', () => {
      const seed = sign({ method: 'PUT', target: '/b/k' });
      const signed = { signature: seed.signature, key: seed.key, amzDate: seed.amzDate, scope: seed.scope };
      const chunks = [Buffer.from('0123456789abcdef'), Buffer.from('xyz')];
      const plans = [
        {
          body: encodeChunks(seed, { chunks, isSigned: true }),
          encoding: { seed: signed, trailerNames: [], size: 19 },
        },
        {
          body: encodeChunks(seed, { chunks, isSigned: true, trailers: ['x-amz-checksum-crc32:AAAAAA=='] }),
          encoding: { seed: signed, trailerNames: ['x-amz-checksum-crc32'], size: 19 },
        },
        {
          body: encodeChunks(seed, { chunks, isSigned: false, trailers: ['x-amz-checksum-crc32:AAAAAA=='] }),
          encoding: { trailerNames: ['x-amz-checksum-crc32'], size: 19 },
        },
      ];
      let round = 0;
      const tokens = [
        '\r\n',
        '\n',
        '0',
        ';',
        ';chunk-signature=',
        'ffffffffffff',
        '0\r\n\r\n',
        ':',
        'x-amz-trailer-signature:',
      ];
      const accepted = fuzz(
        rounds,
        2,
        plans.map(({ body }) => body),
        tokens,
        (bytes, random) => {
          const plan = plans[round++ % plans.length]!;
          const parser = new ChunkParser(plan.encoding);
          const cut = Math.floor(random() * bytes.length);
          const payload = [...parser.feed(bytes.subarray(0, cut)), ...parser.feed(bytes.subarray(cut))];
          parser.finish();
          // Whatever is accepted has the declared size; signed bytes are exactly the signed ones.
          const joined = Buffer.concat(payload);
          expect(joined.length).toBe(19);
          if (plan.encoding.seed) expect(joined.toString()).toBe('0123456789abcdefxyz');
        },
      );
      expect(accepted).toBeGreaterThan(0);
    });

    it('of the signature parsers never authenticate another request', () => {
      const good = sign({ method: 'GET', target: '/b/k' }).headers;
      const context = {
        nowMs: NOW_MS,
        region: 'us-east-1',
        keys: new SigningKeys(),
        lookup: (accessKey: string) => (accessKey === ACCESS_KEY ? { accessKey, secretKey: SECRET_KEY } : undefined),
      };
      const samples = [
        Buffer.from(good['authorization'] ?? ''),
        Buffer.from(presign({ method: 'GET', path: '/b/k' })),
        Buffer.from(`AWS ${ACCESS_KEY}:c2lnbmF0dXJl`),
      ];
      const tokens = [
        ',',
        '=',
        '/',
        ';',
        '&',
        '?',
        '%',
        '%00',
        'Credential=',
        'SignedHeaders=',
        'Signature=',
        'X-Amz-Signature=',
        'aws4_request',
        '../',
      ];
      let round = 0;
      fuzz(rounds, 3, samples, tokens, (bytes) => {
        const text = bytes.toString('latin1');
        const isUrl = round++ % samples.length === 1;
        const headers = isUrl ? { host: '127.0.0.1' } : { ...good, authorization: text };
        const rawHeaders = Object.entries(headers).flat();
        const message = { headers, rawHeaders } as unknown as IncomingMessage;
        const target = parseTarget(isUrl ? `/${text.replace(/^\/+/, '')}` : '/b/k');
        const { identity } = authenticate({ message, method: 'GET', target }, context);
        expect(identity.accessKey).toBe(ACCESS_KEY);
        // An accepted mutation must address the same bucket and key.
        expect([target.bucket, target.key]).toEqual(['b', 'k']);
      });
    });
  });
