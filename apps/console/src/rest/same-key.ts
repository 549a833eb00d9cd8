import type { ReadReply } from "@vitrine/api";
import { http } from "./http.ts";

export interface RecordPosition {
  readonly partition: number;
  readonly offset: number;
}

/** The next record with a key in the same partition, backwards or forwards; null where there is none. */
export async function nextOfKey(
  { topic, key, partition, offset }: RecordPosition & { readonly topic: string; readonly key: string },
  direction: "previous" | "next",
  signal: AbortSignal,
): Promise<RecordPosition | null> {
  const path = `/topics/${encodeURIComponent(topic)}/partitions/${partition}/records`;
  const order = direction === "previous" ? "newest" : "oldest";
  let cursor = `${partition}:${direction === "previous" ? offset : offset + 1}`;
  // An empty page can mean that the scan reached its time limit.
  for (;;) {
    const page = await http.json<ReadReply>("GET", path, { query: { key, order, limit: 1, cursor }, signal });
    const found = page.records[0];
    if (found !== undefined) return { partition, offset: found.offset };
    if (page.up_to_date) return null;
    cursor = page.next;
  }
}
