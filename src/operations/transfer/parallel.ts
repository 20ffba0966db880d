export { forEachParallel } from '../../base/index.js';
export { readAhead } from './read-ahead.js';
