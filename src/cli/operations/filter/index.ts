/** Selects names by patterns, ordered rules or a list, for every command that walks a tree. */
export { NameFilter } from './name-filter.js';
export { NameList } from './name-list.js';
export { readSelection } from './selection.js';
