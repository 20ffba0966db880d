'use strict';
// Preloaded into a server process, to set its wall clock off by MTS_TEST_CLOCK_MS.
const now = Date.now;
const shifted = () => now() + Number(process.env.MTS_TEST_CLOCK_MS);
Date.now = shifted;
globalThis.Date = new Proxy(Date, {
  construct: (target, values, subclass) =>
    Reflect.construct(target, values.length > 0 ? values : [shifted()], subclass),
});
