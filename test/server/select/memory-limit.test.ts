import { expect, it, onTestFinished } from 'vitest';
import { charges } from '../../../src/shared/base/index.js';
import { select } from '../../../src/server/select/select.js';
import { requestOf, sourceOf } from '../../support/clients/select-query.js';
import { parquetFile } from '../../support/overload/parquet-file.js';
import { until } from '../../support/wait.js';

const MIB = 1024 * 1024;

it('a query refuses a Parquet row group that exceeds the hard memory limit, and reads one that exceeds only the memory budget', async () => {
  const source = sourceOf(parquetFile(12, 25), MIB);
  const firstRow = async (columns: string): Promise<string> => {
    const request = requestOf(`SELECT ${columns} FROM S3Object LIMIT 1`, { input: { kind: 'parquet' } });
    let text = '';
    for await (const { records } of select(request, source, { signal: new AbortController().signal }))
      text += Buffer.from(records).toString();
    return text;
  };
  charges.buffers.max = 48 * MIB;
  charges.residentBytesMax = process.memoryUsage.rss() + 220 * MIB;
  onTestFinished(() => void (charges.buffers.max = charges.residentBytesMax = Infinity));

  await expect(firstRow('*')).rejects.toMatchObject({
    code: 'OverMaxQueryMemory',
    message: expect.stringMatching(/needs at least 3\d\d MiB of memory.*smaller row groups/) as string,
  });
  expect(await firstRow('c0, c1')).toBe('0,0\n');

  // The file that this test holds in memory already fills this limit, as the memory of other requests would.
  charges.residentBytesMax = source.size;
  await expect(firstRow('c0')).rejects.toMatchObject({ code: 'SlowDown' });
  await until(() => charges.memory.used === 0);
});
