/** Writes a topic's seed records once, and resumes after a crash (SPEC.md). */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import {
  type ConfigEntry,
  type EncodeReply,
  parseCursor,
  type ProduceReply,
  type ReadReply,
  type TopicDetail,
} from "@vitrine/api";
import { type ClusterApi, topicPath } from "../api-client/cluster-api.ts";
import { initApi, retrying } from "./init-api.ts";
import { CommandError } from "../api-client/command-error.ts";
import { errorMessageOf } from "@vitrine/core";
import { errorCodeOf } from "../outcome.ts";
import { removeFile, writeAtomically } from "../data-directory/atomic-file.ts";
import type { NodeAccess } from "../secure/node-access.ts";
import type { DeclaredTopic, SeedRecord } from "./declared-state.ts";
import { LocatedError, located } from "./located-error.ts";
import { type EncodedSeed, remainingBatches, type SeedProgress, startingPoint } from "./seed-plan.ts";

export interface SeedContext {
  readonly api: ClusterApi;
  /** null: the cluster is ephemeral, so there is never anything to resume. */
  readonly dataDir: string | null;
  /** ID of the last schema declared for each subject. */
  readonly schemaIds: ReadonlyMap<string, number>;
}

const ENCODE_ITEMS_MAX = 1_000;

/** Returns the number of records written. `isNew`: the topic was just created or cleared. */
export async function seedTopic(context: SeedContext, topic: DeclaredTopic, isNew: boolean): Promise<number> {
  const { api, dataDir } = context;
  const path = topicPath(topic.name);
  const { id, ends } = await endOffsets(api, path);
  const file = progressFileOf(dataDir, id);
  const start = startingPoint(file === null ? null : readProgress(file), ends, isNew);
  if (start === null) return 0;
  const outside = topic.records.find(({ partition }) => (partition ?? 0) >= start.partitions);
  if (outside !== undefined) throw new LocatedError(outside.at, `${topic.name} has no partition ${outside.partition}`);
  const seeds = await encodeSeeds(context, topic);
  const configs = await retrying(() => api.list<ConfigEntry>(`${path}/config`));
  const maxMessageBytes = Number(configs.find(({ name }) => name === "max.message.bytes")?.value);
  let count = 0;
  for (const { partition, from, records } of remainingBatches(seeds, start, maxMessageBytes)) {
    const progress = { ...start, partition, written: from, sending: records.length, endBefore: ends[partition]! };
    if (file !== null) writeProgress(file, progress);
    const request = {
      body: `[${records.map(({ envelope }) => envelope).join()}]`,
      contentType: "application/json",
      query: { partition },
      // A clear writes the same batch to the same topic again.
      headers: { "idempotency-key": `init ${id} ${partition} ${from}${file === null ? ` ${progress.endBefore}` : ""}` },
    };
    const send = () => api.json<ProduceReply>("POST", `${path}/records`, request);
    const { offsets } = await located(records.length === 1 ? records[0]!.at : topic.at, () => retrying(send));
    ends[partition] = Math.max(ends[partition]!, offsets[0]!.last_offset + 1);
    count += records.length;
  }
  if (file !== null) removeFile(file);
  return count;
}

/** IN4: whether an existing topic gets no more seed records. Rejects if it is missing. */
export async function isSeeded(
  { url, access, dataDir }: { readonly url: string; readonly access: NodeAccess; readonly dataDir: string | null },
  name: string,
): Promise<boolean> {
  const { id, ends } = await endOffsets(initApi(url, access), topicPath(name));
  const file = progressFileOf(dataDir, id);
  return startingPoint(file === null ? null : readProgress(file), ends, false) === null;
}

function progressFileOf(dataDir: string | null, topicId: string): string | null {
  return dataDir === null ? null : join(dataDir, `seeding-${Buffer.from(topicId).toString("hex")}.json`);
}

/** Listing offsets waits for leaders, and for a new leader's high watermark to catch up with its log. */
export async function endOffsets(
  api: ClusterApi,
  path: string,
): Promise<{ readonly id: string; readonly ends: number[] }> {
  const query = { offset: "latest", limit: 1, isolation: "uncommitted" };
  const { next } = await retrying(() => api.json<ReadReply>("GET", `${path}/records`, { query }));
  const { topic_id: id } = await retrying(() => api.json<TopicDetail>("GET", path));
  return { id, ends: Array.from(parseCursor(next)!.values(), ({ offset }) => offset) };
}

/** IN7: encodes every record before the first one is written. */
async function encodeSeeds(context: SeedContext, topic: DeclaredTopic): Promise<EncodedSeed[]> {
  const keys = await encodePart(context, topic, "key");
  const values = await encodePart(context, topic, "value");
  return topic.records.map(({ at, partition, headers, timestampMs }, index) => {
    const [key, value] = [keys[index] ?? null, values[index] ?? null];
    const envelope = JSON.stringify({
      key_b64: key ?? undefined,
      ...(value === null ? { tombstone: true } : { value_b64: value }),
      headers,
      timestamp: timestampMs,
    });
    return { at, key, partition, envelope };
  });
}

async function encodePart(
  { api, schemaIds }: SeedContext,
  topic: DeclaredTopic,
  part: "key" | "value",
): Promise<(string | null)[]> {
  const encoding = part === "key" ? topic.keyEncoding : topic.valueEncoding;
  const schema = encoding?.schema ?? String(schemaIds.get(`${topic.name}-${part}`));
  const payloadOf = (record: SeedRecord) => (part === "key" ? record.key : record.value);
  const pending = topic.records.flatMap((record) => {
    const payload = payloadOf(record);
    return payload !== null && "json" in payload ? [{ record, text: payload.json, cellTypes: payload.cellTypes }] : [];
  });
  const encoded = new Map<SeedRecord, string>();
  for (let from = 0; from < pending.length; from += ENCODE_ITEMS_MAX) {
    const page = pending.slice(from, from + ENCODE_ITEMS_MAX);
    const json = {
      part,
      items: page.map(({ text, cellTypes }) => ({ schema, message: encoding?.message, text, cell_types: cellTypes })),
    };
    const { items } = await retrying(() => api.json<EncodeReply>("POST", `${topicPath(topic.name)}/encode`, { json }));
    for (const [index, item] of items.entries()) {
      const { record } = page[index]!;
      if ("fault" in item) throw new LocatedError(record.at, `the ${part} does not match its schema: ${item.fault}`);
      encoded.set(record, item.base64);
    }
  }
  return topic.records.map((record) => {
    const payload = payloadOf(record);
    return payload !== null && "base64" in payload ? payload.base64 : (encoded.get(record) ?? null);
  });
}

function readProgress(file: string): SeedProgress | null {
  try {
    return JSON.parse(readFileSync(file, "utf8")) as SeedProgress;
  } catch (error) {
    if (errorCodeOf(error) === "ENOENT") return null;
    throw new CommandError(
      `cannot read ${file}: ${errorMessageOf(error)}; delete it to skip the remaining seed records`,
    );
  }
}

function writeProgress(file: string, progress: SeedProgress): void {
  try {
    writeAtomically(file, progress);
  } catch (error) {
    throw new CommandError(`cannot write ${file}: ${errorMessageOf(error)}`);
  }
}
