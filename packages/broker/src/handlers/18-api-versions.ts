/**
 * ApiVersions, versions 0 to 4 (KIP-511): lists only the APIs that work on this listener.
 *
 * - The listener itself responds to an unsupported version, with a v0 body and error 35.
 * - v3+: the client sends its software name and version; a malformed value gets INVALID_REQUEST.
 * - v3: supported features with minimum version 0 are omitted, because older clients treat 0 as an error (KAFKA-17011).
 * - Only implemented features are finalized, because clients change their behaviour based on them.
 * - `QUEUE_TAG` is echoed, which shows an attached gateway that this broker serves queue requests.
 */
import { errorCode } from "@vitrine/core";
import { SUPPORTED_FEATURES } from "@vitrine/metadata";
import {
  type ApiVersionsRequest,
  CLIENT_ADVERTISED,
  INTERNAL_OPERATIONS,
  jsonTag,
  newApiVersionsResponse,
  payloadOf,
  PEER_ADVERTISED,
  QUEUE_TAG,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

const CLIENT_SOFTWARE = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

export const apiVersions: Handler = (parts, request, from, reply) => {
  const body = request.body as ApiVersionsRequest;
  const { apiVersion } = request;
  const isNamed =
    apiVersion < 3 ||
    (CLIENT_SOFTWARE.test(body.clientSoftwareName) && CLIENT_SOFTWARE.test(body.clientSoftwareVersion));
  if (!isNamed) {
    from.recordRejection?.(
      "sent an invalid client software name or version in ApiVersions: it must be non-empty and contain only " +
        "letters, digits, '-' and '.'",
    );
    reply(newApiVersionsResponse({ errorCode: errorCode("INVALID_REQUEST") }));
    return;
  }
  const advertised = from.listener === "client" ? CLIENT_ADVERTISED : PEER_ADVERTISED;
  const apiKeys = [...advertised]
    .toSorted(([a], [b]) => a - b)
    .map(([apiKey, { min, max }]) => ({ apiKey, minVersion: min, maxVersion: max }));
  const image = parts.image();
  const finalizedFeatures = [...image.features]
    .filter(([, level]) => level > 0)
    .map(([name, level]) => ({
      name,
      minVersionLevel: level,
      maxVersionLevel: level,
    }));
  const probe = payloadOf(body, INTERNAL_OPERATIONS.probeQueues);
  reply(
    newApiVersionsResponse({
      apiKeys,
      supportedFeatures: [...SUPPORTED_FEATURES]
        .filter(([, { min }]) => min > 0 || apiVersion !== 3)
        .map(([name, { min, max }]) => ({ name, minVersion: min, maxVersion: max })),
      finalizedFeatures,
      finalizedFeaturesEpoch: image.offset,
      ...(probe !== null && { unknownTags: [jsonTag(QUEUE_TAG, probe)] }),
    }),
  );
};
