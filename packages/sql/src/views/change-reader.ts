/** Decodes a table's records for its view, and counts the bad ones (XV5). */
import type { ConsumerBatch } from "@vitrine/kafka-client";
import { StreamsError } from "@vitrine/streams";
import type { SourceDefinition } from "../catalog/definitions.ts";
import type { RegistryAccess } from "../formats/registry-access.ts";
import type { Notice } from "../queries/query-result.ts";
import { counted, problemNotice } from "../topology/notices.ts";
import { unreadableProblem } from "../topology/problems.ts";
import { flawProblem, RowFlaws } from "../topology/row-flaws.ts";
import { sourceRows } from "../topology/source-rows.ts";
import type { Row } from "../values/value.ts";
import { rowLayoutOf } from "./row-layout.ts";
import type { Change } from "./view-store.ts";

type ChangeReader = (
  batches: readonly ConsumerBatch[],
  skippedBefore: readonly Notice[],
) => { readonly changes: readonly Change[]; readonly skipped: readonly Notice[] };

/** The reader throws if the Schema Registry is unavailable. */
export function changeReader(source: SourceDefinition, registry: RegistryAccess): ChangeReader {
  const { topic, columns } = source;
  const { pseudoColumns } = rowLayoutOf(source);
  const flaws = new RowFlaws();
  const rows = sourceRows(source, [...columns.keys(), ...pseudoColumns], registry, undefined, flaws);
  const timestampOf = rows.timestampOf && flaws.tolerantTimes(rows.timestampOf);
  const noValue: Row = columns.filter(({ role }) => role === "value").map(() => null);
  return (batches, skippedBefore) => {
    const changes: Change[] = [];
    const skipped = new Map(skippedBefore.map((notice) => [notice.reason, notice]));
    const countOf = (reason: Notice["reason"]) => (skipped.get(reason)?.count ?? 0) + 1;
    for (const { partition, records } of batches)
      for (const record of records) {
        const { offset, headers } = record;
        try {
          const key = record.key && rows.key.deserialize(record.key, { topic, isKey: true, headers });
          if (key === null) {
            skipped.set("null_key", nullKeyNotice(countOf("null_key"), topic, partition, offset));
            continue;
          }
          const value = record.value && rows.value.deserialize(record.value, { topic, isKey: false, headers });
          const timestampMs = timestampOf?.(key, value, record.timestampMs) ?? record.timestampMs;
          const flaw = flaws.of(value);
          const problem = flaw && flawProblem(flaw, { topic, partition, offset });
          const isDeleted = value === null || flaw?.isDeleted === true;
          const decoded = { key, value: value ?? noValue, timestampMs, headers: isDeleted ? [] : headers };
          const row = rows.rowOf(decoded, { partition, offset });
          changes.push({ partition, offset, timestampMs: record.timestampMs, row, isDeleted, flaw: problem });
        } catch (error) {
          if (error instanceof StreamsError) throw error;
          const problem = unreadableProblem(error, { topic, partition, offset });
          skipped.set(problem.reason, problemNotice(problem, countOf(problem.reason)));
        }
      }
    return { changes, skipped: [...skipped.values()] };
  };
}

export function nullKeyNotice(count: number, topic: string, partition: number, offset: number): Notice {
  const message =
    `Skipped ${counted(count, "record")} with a NULL key (topic ${topic}, partition ${partition}, offset ${offset}). ` +
    "A table's primary key is the record key. Produce records with keys, or declare the topic as a stream.";
  return { reason: "null_key", message, count };
}
