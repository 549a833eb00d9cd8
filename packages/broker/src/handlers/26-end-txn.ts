/**
 * EndTxn, versions 0 to 5: commits or aborts a transaction. The response is sent once the decision is committed, and
 * the markers are written afterwards. v5 returns the epoch for the next transaction (KIP-890).
 *
 * A test cluster also waits for the markers, so that a test can read what it has just committed.
 */
import { errorCode } from "@vitrine/core";
import { newEndTxnResponse, type EndTxnRequest, type EndTxnResponse } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { versionOf } from "./request-version.ts";

export const endTxn: Handler = (parts, request, _from, reply) => {
  const body = request.body as EndTxnRequest;
  const command = { type: "endTxn", request: body, apiVersion: versionOf(request) } as const;
  const respond = (response: EndTxnResponse) => {
    if (!parts.runtime.config.ephemeral || response.errorCode !== 0) reply(response);
    else parts.transactions.afterMarkers(body.transactionalId, () => reply(response));
  };
  parts.transactions.submit(body.transactionalId, command, respond, (error) =>
    reply(newEndTxnResponse({ errorCode: errorCode(error) })),
  );
};
