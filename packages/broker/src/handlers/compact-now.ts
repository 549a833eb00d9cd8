/** DeleteRecords with COMPACTION_TAG: starts or polls a compaction of this broker's replicas of one topic (CQ1). */
import {
  COMPACTION_TAG,
  compactionQueryOf,
  type CompactionState,
  type DeleteRecordsRequest,
  jsonTag,
  newDeleteRecordsResponse,
} from "@vitrine/protocol/types";
import type { Handler } from "../requests/request.ts";
import { recordAction } from "./audit.ts";

/** The longest wait for the result. The sender then polls again, which shows both sides that the other is alive. */
const POLL_MS_MAX = 1_000;
/** More than a broker can host, so it only limits what a malformed request may allocate. */
const GOALS_MAX = 100_000;

export const compactNow: Handler = (parts, request, from, reply) => {
  const body = request.body as DeleteRecordsRequest;
  const { runtime, purgatory, compactionRequests } = parts;
  const respond = (state: CompactionState) =>
    reply({ ...newDeleteRecordsResponse({}), unknownTags: [jsonTag(COMPACTION_TAG, state)] });
  // Authorization has removed the topic unless the caller may delete its records.
  const name = body.topics[0]?.name;
  if (name === undefined) return respond({ type: "rejected", reason: "it does not grant DELETE on the topic" });
  const query = compactionQueryOf(body);
  if (query === null || (query.start?.goals.length ?? 0) > GOALS_MAX)
    return respond({ type: "rejected", reason: "it cannot read the request" });
  // With the topic in the key, a caller cannot poll the request of a topic for which it has no permission.
  const key = `compaction ${name} ${query.id}`;
  if (query.start) {
    const reason = compactionRequests.add(key, name, query.start.metadataOffset, query.start.goals);
    if (reason !== null) return respond({ type: "rejected", reason });
    const changes = [{ of: "topic", name, field: "compaction", before: null, after: "requested" }];
    recordAction(parts, request, from, { action: "compact-topic", changes });
  }
  const tryComplete = (_nowMs: number, expired: boolean): boolean => {
    if (compactionRequests.isRunning(key) && !expired) return false;
    respond(compactionRequests.poll(key));
    return true;
  };
  const deadlineMs = runtime.nowMs + Math.max(0, Math.min(body.timeoutMs, POLL_MS_MAX));
  if (!tryComplete(runtime.nowMs, false)) purgatory.park({ deadlineMs, keys: [key], tryComplete }, runtime.nowMs);
};
