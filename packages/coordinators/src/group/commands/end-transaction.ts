/** Handles WriteTxnMarkers for this partition: applies or discards the offsets of a producer's transaction. */
import type { Command } from "../coordinator-types.ts";
import type { Draft } from "../shard.ts";

export function endTransaction(draft: Draft, { token, marker }: Command<"endTransaction">): void {
  draft.write([{ type: "TransactionEnd", ...marker }], (later, error) => later.respond(token, error ?? "NONE"));
}
