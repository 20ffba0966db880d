/**
 * yaml: reads and writes YAML within size limits. It is separate from the `encoding` module, so that the `yaml` package
 * is loaded only by code that needs YAML.
 */
export { parseYaml, writeParsedYaml, writeYaml, type ParsedYaml } from './yaml.js';
