'use strict';
// Preloaded with `--require`, this makes a process skip the V8 flags whose text matches MTS_BENCH_WITHOUT.
const v8 = require('node:v8');

const { setFlagsFromString } = v8;
const skipped = new RegExp(process.env.MTS_BENCH_WITHOUT || '^$');
v8.setFlagsFromString = (flags) => {
  for (const flag of flags.split(' ')) if (!skipped.test(flag)) setFlagsFromString(flag);
};
