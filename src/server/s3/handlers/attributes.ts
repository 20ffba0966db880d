/** GetObjectAttributes: returns the requested attributes of an object as XML. */
import { clientSize } from '../../../engine/content/index.js';
import type { ObjectInfo } from '../../../engine/store/index.js';
import { element, wrap, xmlDocument } from '../../../shared/encoding/index.js';
import { checksumBase64, storedChecksum, type ObjectChecksum } from '../response/object-checksum.js';
import { visible } from '../response/presented.js';
import { attributeActions } from '../access/needed-actions.js';
import { xmlResponse, type Handler } from '../handler.js';
import { ALGORITHMS } from '../parameters/checksums.js';
import { failed, evaluateReadConditions } from '../parameters/conditions.js';
import { etagOf, modTimeMs, storageClassOf } from '../parameters/metadata.js';
import type { AttributesParameters } from '../parameters/read.js';
import { integerOf, LONG_PAGE_MAX } from '../parameters/values.js';
import { statVersion } from './delete-marker.js';
import { isMultipart } from './get-object.js';
import { versionHeader } from './put-object.js';

export const getObjectAttributes: Handler<AttributesParameters> = async (context, request, parameters) => {
  const { bucket } = request;
  const { customer, wanted, versionId } = parameters;
  const stored = await statVersion(context, request, versionId);
  for (const action of attributeActions(versionId)) await request.permission.confirm(bucket, stored, {}, action);
  const info = await visible(context, bucket, stored, customer?.key);
  if (evaluateReadConditions(parameters.conditions, info) !== 'proceed')
    throw failed('If-Match or If-Unmodified-Since');
  await request.publish('s3:ObjectAccessed:Attributes', stored);
  const checksum = storedChecksum(info);
  const body =
    (wanted.has('ETag') ? element('ETag', etagOf(info)) : '') +
    (wanted.has('Checksum') && checksum
      ? wrap(
          'Checksum',
          // Unlike in HeadObject, the checksum has no `-N` suffix with the part count. minio-go expects it without.
          element(ALGORITHMS[checksum.name].element, checksumBase64(checksum)) +
            element('ChecksumType', checksum.scope),
        )
      : '') +
    (wanted.has('ObjectParts') && isMultipart(info) ? wrap('ObjectParts', parts(parameters, info, checksum)) : '') +
    (wanted.has('StorageClass') ? element('StorageClass', storageClassOf(info)) : '') +
    (wanted.has('ObjectSize') ? element('ObjectSize', clientSize(info)) : '');
  return xmlResponse(xmlDocument('GetObjectAttributesResponse', body), {
    'Last-Modified': new Date(modTimeMs(info)).toUTCString(),
    ...versionHeader(info.versionId),
  });
};

function parts(
  { maxParts, partNumberMarker }: AttributesParameters,
  info: ObjectInfo,
  checksum: ObjectChecksum | undefined,
): string {
  const limit = Math.min(integerOf('x-amz-max-parts', maxParts, LONG_PAGE_MAX), LONG_PAGE_MAX);
  const marker = integerOf('x-amz-part-number-marker', partNumberMarker, 0);
  const rest = info.parts
    .map((part, index) => ({ part, raw: checksum?.parts[index] }))
    .filter(({ part }) => part.number > marker);
  const page = rest.slice(0, limit);
  // Every part of the page is listed, whereas AWS lists individual parts only if they have their own checksums.
  const entries = page.map(({ part, raw }) => {
    const value =
      checksum && raw ? element(ALGORITHMS[checksum.name].element, Buffer.from(raw).toString('base64')) : '';
    return wrap(
      'Part',
      value + element('PartNumber', part.number) + element('Size', part.actualSize >= 0 ? part.actualSize : part.size),
    );
  });
  return (
    element('IsTruncated', rest.length > page.length) +
    element('MaxParts', limit) +
    element('NextPartNumberMarker', page.at(-1)?.part.number ?? 0) +
    element('PartNumberMarker', marker) +
    entries.join('') +
    element('PartsCount', info.parts.length)
  );
}
