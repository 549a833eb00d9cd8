/**
 * EndTxn, versions 0 to 5: commits or aborts a transaction. The response is sent once the decision is committed, and
 * the markers are written afterwards. v5 returns the epoch for the next transaction (KIP-890).
 */
import { errorCode } from "@vitrine/core";
import { newEndTxnResponse, type EndTxnRequest } from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { versionOf } from "./request-version.ts";

export const endTxn: Handler = (parts, request, _from, reply) => {
  const body = request.body as EndTxnRequest;
  const command = { type: "endTxn", request: body, apiVersion: versionOf(request) } as const;
  parts.transactions.submit(body.transactionalId, command, reply, (error) =>
    reply(newEndTxnResponse({ errorCode: errorCode(error) })),
  );
};
