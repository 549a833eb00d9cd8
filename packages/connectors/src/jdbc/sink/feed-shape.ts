/**
 * What a topic has written to a table: its name, the fields' types and the key. The table alone cannot show that a
 * change differs in them, because its owner may have chosen them. This file follows the key (IO49c). No I/O.
 */
import type { TopicOffset } from "@vitrine/connect/plugin";
import type { RowChange } from "./row-change.ts";
import { StopError } from "./sink-options.ts";

/** Stored with the table's progress. */
export interface FeedShape {
  /** Of the rows that the table has. `format` is the setting that gave the name. */
  naming?: { readonly format: string; readonly name: string; readonly source: string | null };
  /** The last type of each field, such as `integer[]`. */
  kinds?: (readonly [field: string, kind: string])[];
  newestKey?: TimedKey;
  /** The table has rejected a change, because the topic has two keys. `isRebuilt`: it was found empty since. */
  keyChange?: TimedKey & { readonly earlierAt: string; isRebuilt: boolean };
}

export interface TimedKey {
  readonly fields: string;
  readonly sentMs: number;
  /** Its record, as `partition@offset`. */
  readonly at: string;
}

function timedKeyOf({ keys, event }: RowChange, { partition, offset }: TopicOffset): TimedKey {
  const names = keys.map(({ name }) => name);
  return { fields: names.toSorted().join(", "), sentMs: event.sentMs, at: `${partition}@${offset}` };
}

/** A record that returns with another key shows that the sink's settings have changed the key, and not the source. */
export function noteKey(feed: FeedShape, change: RowChange, original: TopicOffset): void {
  const [key, { keyChange }] = [timedKeyOf(change, original), feed];
  if (change.type === "write" && key.sentMs >= (feed.newestKey?.sentMs ?? 0)) feed.newestKey = key;
  if (keyChange === undefined) return;
  const isReverted = key.at === keyChange.at && key.fields !== keyChange.fields;
  if (isReverted && keyChange.isRebuilt)
    throw new StopError(
      "earlier records were skipped for a change of the key, which the settings have undone; delete the table's " +
        "row in the sink's progress table, and write the topic again",
    );
  if (isReverted || (key.at === keyChange.earlierAt && key.fields === keyChange.fields)) delete feed.keyChange;
}

/**
 * For a change whose key the table lacks. If earlier rows had another key, it notes the later of the two, and returns
 * the fix. Partitions are read in any order, so the rejected change may be the one with the earlier key (IO49c).
 */
export function noteKeyChange(feed: FeedShape, change: RowChange, original: TopicOffset): string | null {
  const [written, rejected] = [feed.newestKey, timedKeyOf(change, original)];
  if (written === undefined || written.fields === rejected.fields) return null;
  const [earlier, later] = rejected.sentMs < written.sentMs ? [rejected, written] : [written, rejected];
  feed.keyChange = { ...later, earlierAt: earlier.at, isRebuilt: false };
  return (
    `the key was changed from (${earlier.fields}) to (${later.fields}); stop the connector, drop the ` +
    "table, delete the offsets and resume it. It then skips the records with the earlier key, so the source must " +
    "send all rows with the new one, as a repair or a snapshot does"
  );
}

export function hasEarlierKey(change: RowChange, original: TopicOffset, { fields, sentMs, at }: TimedKey): boolean {
  if (!change.event.isChange && change.type !== "delete") return false;
  const key = timedKeyOf(change, original);
  return change.type !== "truncate" && key.sentMs <= sentMs && key.fields !== fields && key.at !== at;
}
