/** The operators that read a stream's or table's topic. */
import { StreamsError, type TimestampExtractor } from "@vitrine/streams";
import { addOperator, asTableChanges, undivided, withKeyValue } from "@vitrine/streams/embedding";
import { failingOnOmittedFields } from "../formats/unsampled-records.ts";
import type { StepOf } from "../planner/plan.ts";
import type { Row } from "../values/value.ts";
import type { BuildContext, Changes, RowKey } from "./flows.ts";
import { InvalidTimestamp } from "./problems.ts";
import { RowFlaws } from "./row-flaws.ts";
import { notBeyond, type TimestampReader } from "./row-time.ts";
import { type DecodedRecord, sourceRows, withEpochUnitChecks, withRoundingChecks } from "./source-rows.ts";

function extractorOf(
  strict: TimestampReader,
  flaws: RowFlaws | undefined,
  skipsTombstones: boolean,
): TimestampExtractor<RowKey | null, Row> {
  const read = flaws?.tolerantTimes(strict) ?? strict;
  return ({ key, value, timestampMs }, partitionTimeMs) => {
    // A tombstone has only the time at which it was written, which would close the windows of older events (XT22).
    if (value === null && skipsTombstones) return Math.max(0, partitionTimeMs);
    try {
      const timeMs = read(key, value, timestampMs);
      // For a row, that time would also outrank the correction that follows.
      return flaws?.of(value)?.lacksTime ? Math.max(0, partitionTimeMs) : timeMs;
    } catch (error) {
      throw error instanceof StreamsError ? error : new InvalidTimestamp(error);
    }
  };
}

/**
 * With `readsAll`, the query starts at the topic's first record, whatever `auto.offset.reset` is (XT10). With
 * `hasMovedKeys`, a later step repartitions the table, so its keys may be in any partition.
 */
export function readSource(
  context: BuildContext,
  step: StepOf<"source">,
  readsAll: boolean,
  hasMovedKeys = false,
): Changes {
  const { source, columns } = step;
  const isTable = step.produces === "TABLE";
  const flaws = isTable && context.skipsUnfitRows !== true ? new RowFlaws() : undefined;
  const unchecked = sourceRows(source, columns, context.registry, context.missingColumns, flaws, context.isStrict);
  const rows = context.undeclared?.has(source.name) ? withRoundingChecks(unchecked, source) : unchecked;
  const { key, value, timestampOf, rowOf } = context.isStrict
    ? withEpochUnitChecks(rows, source, columns, !context.isSingleTask)
    : rows;
  const skipsTombstones = context.ignoresTombstoneTimes && !isTable && context.forwardsTombstones !== true;
  const records = context.builder.stream<RowKey | null, Row>(step.source.topic, {
    name: step.id,
    key,
    value: failingOnOmittedFields(value, source.topic, context.undeclared?.get(source.name) ?? "none"),
    ...(timestampOf && {
      timestampExtractor: extractorOf(notBeyond(context.latestTimeMs, timestampOf), flaws, skipsTombstones),
    }),
    ...(readsAll && { offsetReset: "earliest" as const }),
  });
  if (step.gathers) undivided(records);
  const input = (isTable && !hasMovedKeys ? asTableChanges(records) : records) as Changes;
  return addOperator(input, `${step.id}-row`, "read columns", (record, operator) => {
    const flaw = flaws?.of(record.value);
    if (flaw !== undefined) operator.task.handleError("deserialization", operator, flaw.error, null);
    if (isTable && record.key === null) operator.drop("null_key");
    else if (flaw?.isDeleted) operator.emit(withKeyValue(record, record.key, null));
    else if (record.value !== null)
      operator.emit(withKeyValue(record, record.key, rowOf(record as DecodedRecord, operator.task.cursor.source!)));
    else if (isTable || context.forwardsTombstones === true) operator.emit(record);
    else operator.drop("null_value");
  });
}
