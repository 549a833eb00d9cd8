/**
 * Vote (52), BeginQuorumEpoch (53), EndQuorumEpoch (54) and FetchSnapshot (59): handled by raft, and only between
 * Vitrine nodes.
 */
import type { Handler } from "../requests/request.ts";

export const raftRequest: Handler = (parts, request, from, reply) => {
  if (
    from.listener !== "peer" ||
    !parts.quorum.onRequest(request.apiKey, request.body, reply as (body: unknown) => void)
  )
    reply("close");
};
