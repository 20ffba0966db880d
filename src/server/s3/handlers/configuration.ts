/**
 * Unsupported bucket sub-resources. They return the document that probing clients expect.
 */
import { element, xmlDocument } from '../../../shared/encoding/index.js';
import { xmlResponse, type Handler } from '../handler.js';

function fixedDocument(root: string, inner: string): Handler {
  return async (context, request) => {
    await context.store.bucketSettings(request.bucket);
    return xmlResponse(xmlDocument(root, inner));
  };
}

export const getBucketAccelerate = fixedDocument('AccelerateConfiguration', '');
export const getBucketRequestPayment = fixedDocument('RequestPaymentConfiguration', element('Payer', 'BucketOwner'));
