/** Flags that select bucket events. */
import { Flags } from '@oclif/core';

export const eventFilterFlags = {
  prefix: Flags.string({ description: 'filter by key prefix', default: '' }),
  suffix: Flags.string({ description: 'filter by key suffix', default: '' }),
};

export const targetRuleFlags = {
  event: Flags.string({
    description: 'comma-separated event types: put, delete, get, replica, ilm, scanner',
    default: 'put,delete,get',
  }),
  ...eventFilterFlags,
};
