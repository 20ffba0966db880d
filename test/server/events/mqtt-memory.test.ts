import { createServer, type AddressInfo } from 'node:net';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it, onTestFinished } from 'vitest';

import { change, openTargets } from '../../support/contracts/event-target.js';

const [CONNECT, PUBLISH] = [1, 3];

/** Acknowledges the packets of an MQTT 5 client that waits for each acknowledgment. */
const broker = createServer({ noDelay: true }, (socket) => {
  let packet = Buffer.alloc(0);
  socket.on('error', () => undefined);
  socket.on('data', (bytes) => {
    packet = Buffer.concat([packet, bytes]);
    let [length, start] = [0, 1];
    do length += ((packet[start] ?? 0) & 127) << (7 * (start - 1));
    while ((packet[start++] ?? 0) & 128);
    if (packet.length < start + length) return;
    const type = (packet[0] ?? 0) >> 4;
    if (type === CONNECT) socket.write(Buffer.from([0x20, 3, 0, 0, 0]));
    if (type === PUBLISH) {
      const id = start + 2 + packet.readUInt16BE(start);
      socket.write(Buffer.from([0x40, 2, ...packet.subarray(id, id + 2)]));
    }
    packet = packet.subarray(start + length);
  });
});

it('does not retain events that the MQTT broker has acknowledged', async () => {
  await new Promise<void>((resolve) => broker.listen(0, '127.0.0.1', resolve));
  const settings = { broker: `tcp://127.0.0.1:${(broker.address() as AddressInfo).port}`, topic: 'events' };
  const targets = await openTargets('mqtt', settings);
  onTestFinished(async () => {
    await targets.close();
    broker.close();
  });
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const memoryAfter = async (count: number): Promise<number> => {
    for (let n = 0; n < count; n++) await targets.publish(targets.names, change('k'.repeat(50_000), n));
    await expect.poll(() => targets.states().get('primary:mqtt')?.waiting, { timeout: 20_000 }).toBe(0);
    collect();
    collect();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    return heapUsed + arrayBuffers;
  };
  const before = await memoryAfter(10);
  // 200 retained messages would take 20 MB.
  expect((await memoryAfter(200)) - before).toBeLessThan(4_000_000);
});
