/** Lifecycle rules from a JSON file. */
import { checkLifecycle, lifecycleFromJson, type Lifecycle } from '../../../shared/bucket/index.js';
import { readDocumentFile } from '../input/document-file.js';

/** Returns the validated rules. A file with an empty list of rules is valid. Throws UsageError. */
export function readLifecycleFile(file: string): Promise<Lifecycle> {
  return readDocumentFile(file, 'lifecycle configuration', (text) => {
    const lifecycle = lifecycleFromJson(text);
    if (lifecycle.rules.length > 0) checkLifecycle(lifecycle);
    return lifecycle;
  });
}
