/** The CORS configuration of a bucket; response/cors.ts applies it. */
import { isStorageError } from '../../../shared/base/index.js';
import { corsDocument, parseCors } from '../../../shared/bucket/index.js';
import { S3Error } from '../errors.js';
import { storeDocument } from './bucket-document.js';

export const applyBucketCors = storeDocument('CorsConfigXML', (sent) => {
  try {
    return corsDocument(parseCors(sent));
  } catch (error) {
    // For contradictory CORS rules, AWS returns InvalidRequest. This error would otherwise become InvalidArgument.
    throw isStorageError(error, 'document-contradictory') ? new S3Error('InvalidRequest', error.message) : error;
  }
});
