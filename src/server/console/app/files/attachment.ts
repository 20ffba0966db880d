import { create } from 'content-disposition';
import type { Query } from '../base/route.js';

/** The query that makes the browser download an object of any type under its own name. */
export const attachment = (key: string, versionId?: string): Query => ({
  versionId,
  'response-content-disposition': create(key.split('/').at(-1)),
});
