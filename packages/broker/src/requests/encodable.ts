import { ApiKey, apiName, encodeRequest, newestVersion, PEER_ADVERTISED, ProtocolError } from "@vitrine/protocol";
import type { ApiRequest } from "../ports.ts";
import type { Logger } from "../runtime/runtime.ts";

/**
 * Throws ProtocolError when a request of this process to itself has a value that Kafka's field for it cannot hold. What comes over a connection has
 * been decoded; this has not, and a number from somebody's URL must not reach a log that cannot write it: that would stop the broker. Produce is
 * left out: its records are large, and its numbers are our own.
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
