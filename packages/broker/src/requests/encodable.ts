import type { Logger } from "@vitrine/core";
import { ApiKey, apiName, encodeRequest, newestVersion, PEER_ADVERTISED, ProtocolError } from "@vitrine/protocol";
import type { ApiRequest } from "../ports.ts";

/**
 * Throws ProtocolError if an in-process request has a value that does not fit its wire type. Such requests skip the
 * decoder, and an out-of-range number from a URL would stop the broker when it is written to a log. Produce is exempt,
 * because its records are large and its numbers are not user input.
 */
export function checkEncodable({ apiKey, apiVersion, clientId, body }: ApiRequest): void {
  if (apiKey === ApiKey.Produce) return;
  const version = apiVersion < 0 ? newestVersion(PEER_ADVERTISED, apiKey) : apiVersion;
  if (version !== null) encodeRequest({ apiKey, apiVersion: version, correlationId: 0, clientId }, body);
}

/** The same check for a request to the controller. If it cannot be encoded, the reason is logged. */
export function isEncodable(request: ApiRequest, logger: Logger): boolean {
  try {
    checkEncodable(request);
    return true;
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    logger("warn", `the ${apiName(request.apiKey)} request was not sent to the controller: ${error.message}`);
    return false;
  }
}
