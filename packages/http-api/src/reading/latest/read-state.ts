/** Reads a topic's state for a request, from the tables that its cluster's callers share. */
import type { RequestContext } from "../../options.ts";
import { listedPartitions } from "../records/read-options.ts";
import { hasKey, selectKeys } from "../shared-tail/state/key-index.ts";
import { readConsistently } from "./consistent-read.ts";
import type { LatestQuery, LatestState } from "./latest-reader.ts";
import { LatestStates } from "./latest-states.ts";

/** One for each cluster that the process serves, although the routes are registered under several prefixes. */
const statesByCluster = new WeakMap<object, LatestStates>();

/** The query parameters that `wanted` was made from. */
interface Selection {
  /** As stored. */
  readonly key?: Buffer | undefined;
  readonly key_prefix?: string | undefined;
  readonly partitions?: string | undefined;
}

/** The caller must have READ on the topic, and must filter the result by its keys. */
export function readState(
  context: RequestContext,
  wanted: LatestQuery,
  { key, key_prefix: prefix = "", partitions }: Selection,
  signal: AbortSignal,
): Promise<LatestState> {
  const states = statesByCluster.getOrInsertComputed(context.tails.all, () => new LatestStates(context.closing));
  // Beside `key`, a prefix can only exclude that key.
  if (key === undefined || !hasKey(selectKeys(undefined, { key_prefix: prefix })!, key.toString("latin1")))
    return states.read(context, wanted, signal);
  return readConsistently({
    engine: context.engine,
    topic: wanted.topic,
    key,
    partitions: partitions === undefined ? undefined : wanted.partitions,
    keepsStored: wanted.keepsStored === true,
    signal,
    readStable: (topic) =>
      states.read(context, { ...wanted, topic, partitions: listedPartitions(topic, partitions) }, signal),
  });
}
