/**
 * Finds a record in a result topic that its query has not written, which a rebuild would delete (XB17). A query with
 * transactions writes no record outside them, and the coordinators know whose transactions a producer id belongs to.
 */
import type { BatchMetadata } from "@vitrine/core";
import { Admin, Consumer } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { isBatchError, readBatchMetadata, readBinaryStringRecords } from "@vitrine/protocol";
import { ApiKey, newListTransactionsRequest } from "@vitrine/protocol/types";
import type { QueryDefinition } from "../catalog/command.ts";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { SqlError } from "../language/errors.ts";
import { CATALOG_TIMEOUT_MS } from "../server/limits.ts";
import { usesTransactions } from "../server/properties.ts";
import type { ApplicationHost } from "../server/query-application.ts";
import { propertiesOf } from "../server/query-defaults.ts";
import type { StatementContext } from "../server/statement-context.ts";
import { partitionsOf } from "../transient/topic-reader.ts";

const POLL_MS = 20;
const PROBE_MS = 1_000;
/** With this many, it does not wait to see whether each is replaced later. */
const ROWS_MAX = 100_000;

export function hasOnlyTransactionalResults(query: QueryDefinition, context: StatementContext): boolean {
  const results = context.state.lastResults.get(query.plan.sink.topic);
  return usesTransactions(propertiesOf(query, context.sharedProperties)) && results?.areTransactional === true;
}

/** Why a rebuild would delete the records of others, with the fix; null if none is found. */
export async function foreignRecordObstacle(
  query: QueryDefinition,
  context: StatementContext,
  signal?: AbortSignal,
): Promise<string | null> {
  const { sink } = query.plan;
  const isPlainForeign = hasOnlyTransactionalResults(query, context);
  const foreignIds = await foreignProducerIds(context.host);
  if (!isPlainForeign && foreignIds.size === 0) return null;
  const isForeign = (batch: BatchMetadata) =>
    batch.isTransactional ? foreignIds.has(batch.producerId) : isPlainForeign;
  const found = await findRecord(context.host.engine, sink, isForeign, signal);
  if (found === null) return null;
  return (
    `topic ${sink.topic} has records of INSERT or another producer (${found}), which a rebuild would delete; delete ` +
    `${sink.kind === "TABLE" ? "their keys" : "the topic's records"} first, or create a query with another name`
  );
}

/** An id that no coordinator lists may be the query's own: ids expire, and are replaced when their epochs run out. */
async function foreignProducerIds({ engine, serviceId }: ApplicationHost): Promise<Set<number>> {
  const { transactions, unavailable } = await new Admin(engine).listTransactions();
  const [node] = unavailable;
  if (node !== undefined) {
    const options = { to: { node }, timeoutMs: PROBE_MS };
    const result = await engine.call(ApiKey.ListTransactions, newListTransactionsRequest(), options);
    // Apache Kafka before 3.0 lists none.
    if (result.ok || result.reason !== "unserved")
      throw new SqlError("the transactional producers cannot be listed; retry later", undefined, "notReady");
  }
  const foreign = transactions.filter(
    ({ transactionalId }) => !transactionalId.startsWith(`_vitrine-sql-${serviceId}-`),
  );
  return new Set(foreign.map(({ producerId }) => producerId));
}

/** Such as "partition 0, offset 7". In a table, only a row that no later record has replaced or deleted counts. */
async function findRecord(
  engine: Engine,
  { topic, kind }: SourceDefinition,
  isForeignBatch: (batch: BatchMetadata) => boolean,
  signal?: AbortSignal,
): Promise<string | null> {
  const foreign = new WeakSet<object>();
  const readBatch = (batch: Uint8Array) => {
    const metadata = readBatchMetadata(batch, 0);
    const isForeign = !isBatchError(metadata) && isForeignBatch(metadata);
    const records = isForeign || kind === "TABLE" ? readBinaryStringRecords(batch) : [];
    if (isForeign) for (const record of records) foreign.add(record);
    return records;
  };
  const consumer = new Consumer(engine, { readBatch, fetchMaxWaitMs: POLL_MS });
  try {
    for (const { partition, firstOffset, endOffset } of await partitionsOf(engine, { topic, from: "earliest" })) {
      const offsetsByKey = new Map<string | null, number>();
      const hasEnough = () => offsetsByKey.size >= (kind === "TABLE" ? ROWS_MAX : 1);
      consumer.assign([{ topic, partition }]);
      consumer.seek({ topic, partition }, firstOffset);
      for (let position = firstOffset, movedMs = performance.now(); position < endOffset && !hasEnough();) {
        signal?.throwIfAborted();
        for (const { records } of await consumer.poll({ timeoutMs: POLL_MS }))
          for (const record of records)
            if (foreign.has(record) && record.value !== null) offsetsByKey.set(record.key, record.offset);
            else if (kind === "TABLE") offsetsByKey.delete(record.key);
        const next = consumer.assignment()[0]?.position?.offset ?? position;
        if (next > position) [position, movedMs] = [next, performance.now()];
        else if (performance.now() - movedMs > CATALOG_TIMEOUT_MS)
          throw new SqlError(`partition ${partition} of topic ${topic} cannot be read; retry`, undefined, "notReady");
      }
      const [offset] = offsetsByKey.values();
      if (offset !== undefined) return `partition ${partition}, offset ${offset}`;
    }
    return null;
  } finally {
    await consumer.close();
  }
}
