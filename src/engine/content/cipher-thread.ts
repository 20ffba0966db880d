/** The worker behind `cipher-pool.ts`. */
import { parentPort } from 'node:worker_threads';
import { assert, RangeReceiver } from '../../shared/base/index.js';
import type { CipherRequest, CipherResponse } from './cipher-pool.js';
import { openInPlace } from './dare.js';
import { sealInto } from './write/packages.js';

assert(parentPort, 'cipher-thread runs as a worker thread');
const port = parentPort;
const ranges = new RangeReceiver();

port.on('message', (request: CipherRequest) => {
  switch (request.kind) {
    case 'memory':
      ranges.keep(request);
      break;
    case 'open': {
      const { length, damage } = openInPlace(ranges.bytesOf(request.packages), request);
      answer({ length, damage: damage?.message });
      break;
    }
    case 'seal': {
      const target = ranges.bytesOf(request.target);
      sealInto(target, ranges.bytesOf(request.payload), request);
      answer({ length: target.length });
      break;
    }
  }
});

function answer(message: CipherResponse): void {
  port.postMessage(message);
}
