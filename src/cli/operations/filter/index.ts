/** Selects names by patterns, ordered rules or a list, for every command that walks a tree. */
export { NameFilter } from './name-filter.js';
export { readNames, readRules } from './read.js';
