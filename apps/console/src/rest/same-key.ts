import type { ReadReply } from "@vitrine/api";
import { http } from "./http.ts";

export interface RecordPlace {
  readonly partition: number;
  readonly offset: number;
}

/** The next record with a key in the same partition, backwards or forwards; null where there is none. */
export async function nextOfKey(
  { topic, key, partition, offset }: RecordPlace & { readonly topic: string; readonly key: string },
  direction: "back" | "on",
  signal: AbortSignal,
): Promise<RecordPlace | null> {
  const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}/records`;
  const order = direction === "back" ? "newest" : "oldest";
  let cursor = `${partition}:${direction === "back" ? offset : offset + 1}`;
  // An empty page can mean that the scan reached its time limit.
  for (;;) {
    const page = await http.json<ReadReply>("GET", path, { query: { key, order, limit: 1, cursor }, signal });
    const found = page.records[0];
    if (found !== undefined) return { partition, offset: found.offset };
    if (page.up_to_date) return null;
    cursor = page.next;
  }
}
