/** yaml: reads and writes YAML within limits. It is not part of `encoding`, so that only its users load the library. */
export { parseYaml, writeParsedYaml, writeYaml, type ParsedYaml } from './yaml.js';
