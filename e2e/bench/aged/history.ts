/** The contents of an aged directory, and the check that a broker serves them. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Served } from "../../fixtures/cluster/cluster.ts";

export const TOPIC = "events";
export const PARTITIONS = 1_000;
/** Large enough that records fill most of each file. The broker would empty a file that is mostly other rows. */
export const VALUE_BYTES = 880;
export const SAMPLES = 200;

/** Each file has one record of every partition, so a record's offset is the index of its file. */
export interface History {
  readonly files: number;
  readonly groups: number;
}

export const idempotencyKeyOf = (partition: number, offset: number) => `request-${partition}-${offset}`;
export const valueOf = (partition: number, offset: number) => `event ${partition} ${offset}`.padEnd(VALUE_BYTES, ".");
export const offsetsPathOf = (group: number) => `/groups/group-${group}/offsets`;
export const offsetsOf = (group: number, { files }: History) => ({
  [TOPIC]: { [group % PARTITIONS]: 1 + (group % files) },
});

export const logDirOf = (dataDir: string) => join(dataDir, "broker-1");

/** The topic's data files, oldest first. Internal topics are compacted, so they have other files. */
export function dataFilesOf(dataDir: string): string[] {
  return readdirSync(logDirOf(dataDir))
    .filter((name) => /^data-delete.*\.db$/.test(name))
    .toSorted();
}

/** Reads records, repeats their writes and fetches group offsets, from oldest to newest. Returns the mismatches. */
export async function verifyHistory(cluster: Served, history: History): Promise<string[]> {
  const mismatches: string[] = [];
  const compare = (what: string, actual: unknown, expected: unknown) => {
    if (!isDeepStrictEqual(actual, expected))
      mismatches.push(`${what} returned ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`);
  };
  for (let sample = 0; history.files > 0 && sample < SAMPLES; sample++) {
    const among = (count: number) => Math.round((sample * (count - 1)) / (SAMPLES - 1));
    const [partition, offset, group] = [among(PARTITIONS), among(history.files), among(history.groups)];
    const value = valueOf(partition, offset);

    const path = `/topics/${TOPIC}/partitions/${partition}/records?offset=${offset}&limit=1`;
    const read = await cluster.json<{ records?: { value: unknown }[] }>(path);
    compare(path, read.records?.[0]?.value ?? read, value);

    const key = idempotencyKeyOf(partition, offset);
    // A string would get a Content-Type, which becomes a header of the record.
    const request = { method: "POST", headers: { "idempotency-key": key }, body: Buffer.from(value) };
    const retry = await cluster.fetch(`/topics/${TOPIC}/values?partition=${partition}`, request);
    const written = (await retry.json()) as { offsets?: { first_offset: number }[] };
    compare(`the retry of ${key}`, [retry.status, written.offsets?.[0]?.first_offset ?? written], [200, offset]);

    const committed = await cluster.json(offsetsPathOf(group));
    compare(offsetsPathOf(group), committed["offsets"] ?? committed, offsetsOf(group, history));
  }
  return mismatches;
}
