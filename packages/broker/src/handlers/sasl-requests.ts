/**
 * SaslHandshake, versions 0 and 1, and SaslAuthenticate, versions 0 to 2, on a listener without SASL. Both return
 * ILLEGAL_SASL_STATE, as in Kafka. A listener with SASL handles these requests itself.
 */
import { errorCode } from "@vitrine/core";
import { newSaslAuthenticateResponse, newSaslHandshakeResponse } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";

const ILLEGAL = errorCode("ILLEGAL_SASL_STATE");

export const saslHandshake: Handler = (_parts, _request, from, reply) => {
  from.recordRejection?.(
    "tried to authenticate with SASL, which this listener does not use: set security.protocol=PLAINTEXT or SSL",
  );
  reply(newSaslHandshakeResponse({ errorCode: ILLEGAL }));
};

export const saslAuthenticate: Handler = (_parts, _request, _from, reply) =>
  reply(
    newSaslAuthenticateResponse({
      errorCode: ILLEGAL,
      errorMessage:
        "unexpected SaslAuthenticate request: this listener does not use SASL, or authentication is already complete",
    }),
  );
