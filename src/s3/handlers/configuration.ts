/**
 * Unsupported bucket sub-resources. They return the error or empty document that probing clients expect.
 */
import { element, xmlDocument } from '../../xml/index.js';
import type { S3ErrorCode } from '../error-table.js';
import { S3Error } from '../errors.js';
import { xmlResponse, type Handler } from '../handler.js';

/** A sub-resource that buckets never have here. */
function fixedError(code: S3ErrorCode): Handler {
  return async (context, request) => {
    await context.store.bucketSettings(request.bucket);
    throw new S3Error(code);
  };
}

function fixedDocument(root: string, inner: string): Handler {
  return async (context, request) => {
    await context.store.bucketSettings(request.bucket);
    return xmlResponse(xmlDocument(root, inner));
  };
}

export const getBucketWebsite = fixedError('NoSuchWebsiteConfiguration');
export const getBucketAccelerate = fixedDocument('AccelerateConfiguration', '');
export const getBucketRequestPayment = fixedDocument('RequestPaymentConfiguration', element('Payer', 'BucketOwner'));
