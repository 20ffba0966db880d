/** Which pages of other origins may use a bucket; answer/cors.ts goes by it. */
import { isStorageError } from '../../base/index.js';
import { corsDocument, parseCors } from '../../bucket/index.js';
import { S3Error } from '../errors.js';
import { storeDocument } from './bucket-document.js';

export const applyBucketCors = storeDocument('CorsConfigXML', (sent) => {
  try {
    return corsDocument(parseCors(sent));
  } catch (error) {
    // Amazon's word for rules that contradict themselves is another one here.
    throw isStorageError(error, 'document-contradictory') ? new S3Error('InvalidRequest', error.message) : error;
  }
});
