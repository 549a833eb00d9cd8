/** Adds accepts to the ShareFetch of a receive, so that both need one request and one commit (QU20, SH45). */
import {
  type CarriedResults,
  jsonTag,
  QUEUE_TAG,
  type Settlement,
  type SettleResult,
  type ShareFetchRequest,
  type ShareFetchResponse,
  tagJson,
} from "@vitrine/protocol/types";
import { keyOf } from "./leader-call.ts";

export interface CarriedAccept {
  readonly partitionKey: string;
  readonly settlement: Settlement;
  /** Null: the response did not confirm it. */
  resolve(result: SettleResult | null): void;
}

/** `take` returns the waiting accepts of the request's partitions. Call the result with the response, or with null. */
export function carryAccepts(
  request: ShareFetchRequest,
  take: (partitions: ReadonlyMap<string, unknown>) => readonly CarriedAccept[],
): (response: ShareFetchResponse | null) => void {
  const rows = new Map<string, ShareFetchRequest["topics"][number]["partitions"][number]>();
  for (const { topicId, partitions } of request.topics)
    for (const row of partitions) rows.set(keyOf(topicId, row.partitionIndex), row);
  const carried = Map.groupBy(take(rows), ({ partitionKey }) => partitionKey);
  for (const [key, accepts] of carried) {
    const settlements = accepts.map(({ settlement }) => settlement);
    rows.get(key)!.unknownTags = [jsonTag(QUEUE_TAG, settlements)];
  }
  return (response) => {
    const confirmed = ((response && tagJson(response, QUEUE_TAG)) ?? []) as CarriedResults;
    const results = new Map(confirmed.map((row) => [keyOf(row.topicId, row.partitionIndex), row.results]));
    for (const [key, accepts] of carried)
      for (const [index, accept] of accepts.entries()) accept.resolve(results.get(key)?.[index] ?? null);
  };
}
