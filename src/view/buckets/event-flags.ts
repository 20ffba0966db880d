/** Which events of a bucket are meant, as its commands ask. */
import { Flags } from '@oclif/core';

export const eventFilterFlags = {
  prefix: Flags.string({ description: 'only of keys that begin so', default: '' }),
  suffix: Flags.string({ description: 'only of keys that end so', default: '' }),
};

export const targetRuleFlags = {
  event: Flags.string({
    description: 'put, delete, get, replica, ilm, scanner; several with commas',
    default: 'put,delete,get',
  }),
  ...eventFilterFlags,
};
