/** Turns the steps of a plan into operators. Every name comes from a step's id, so a plan always builds the same. */
import { addOperator, asTableChanges, toGatheredTable, withKeyValue } from "@vitrine/streams/embedding";
import { applyChangeEvents } from "../cdc/operators.ts";
import type { Expression } from "../language/expression.ts";
import { gathersByTime } from "../planner/moved-keys.ts";
import type { FunctionCall, Step, StepOf } from "../planner/plan.ts";
import { idsIn } from "../planner/stage.ts";
import { aggregateStream, aggregateTable, aggregateTimeSlot } from "./aggregates.ts";
import {
  type BuildContext,
  type Changes,
  isNullKey,
  isWindowed,
  onProblemOfStream,
  type RowKey,
  type RowStream,
  type RowTable,
} from "./flows.ts";
import { filterChanges } from "./filter-changes.ts";
import { joinByForeignKey, joinStreams, joinStreamWithTable, joinTables } from "./joins.ts";
import { conditionOf, explosionOf, keyFunctionOf, projectionOf } from "./row-functions.ts";
import { withRowTime } from "./row-time.ts";
import { readSource } from "./sources.ts";
import { partitionKeySerde, storeSerdes } from "./store-serdes.ts";
import { tombstoneKeyFunctionOf } from "./tombstones.ts";

/** What the later steps need of a step. */
interface Demand {
  /** The columns that they read. */
  readonly slots: readonly number[];
  /** They look up a table's rows or need their old values (XT11). */
  readonly isStored: boolean;
  /** Their results depend on all rows of a table, not only on those that change (XT10). */
  readonly readsAll: boolean;
  /** They repartition a source table, in a stored rebuild of release 0.6.0 whose topic had grown. */
  readonly hasMovedKeys?: boolean;
  /** The names of the row's columns, if it is the query's result. */
  readonly names: readonly string[];
}

const slotsOf = (expressions: readonly Expression[]): number[] => [...idsIn(expressions)];
const slotsOfCalls = (calls: readonly FunctionCall[]): number[] => slotsOf(calls.flatMap(({ args }) => args));
const ofState = (slots: readonly number[]): Demand => ({ slots, isStored: true, readsAll: true, names: [] });

function demandOnInput(step: Exclude<Extract<Step, { input: Step }>, { kind: "changes" }>, demand: Demand): Demand {
  switch (step.kind) {
    case "filter":
      return { ...demand, slots: [...demand.slots, ...slotsOf([step.condition])] };
    case "project":
      return { ...demand, slots: slotsOf(step.expressions), names: [] };
    case "explode":
      return { ...demand, slots: [...demand.slots, ...slotsOfCalls(step.calls)], names: [] };
    case "rekey":
      return { ...demand, slots: [...demand.slots, ...slotsOf(step.expressions ?? [])] };
    case "aggregate":
      return ofState([...slotsOf(step.groupBy), ...slotsOfCalls(step.calls)]);
  }
}

function demandsOnSides({ left, right, foreignKey }: StepOf<"join">, { slots }: Demand): [Demand, Demand] {
  const width = left.rowTypes.length;
  return [
    ofState([...slots.filter((slot) => slot < width), ...slotsOf(foreignKey === null ? [] : [foreignKey])]),
    ofState(slots.map((slot) => slot - width).filter((slot) => slot >= 0 && slot < right.rowTypes.length)),
  ];
}

function isRepartitioned(context: BuildContext, step: StepOf<"rekey">): boolean {
  return step.partitions !== null && !context.isSingleTask;
}

function repartition(context: BuildContext, step: StepOf<"rekey">, rows: Changes): Changes {
  const serdes = { key: partitionKeySerde(context, step), value: storeSerdes(step).value };
  return rows.repartition({ name: step.id, ...serdes, numberOfPartitions: step.partitions! });
}

function selectKey(context: BuildContext, step: StepOf<"rekey">, rows: RowStream): RowStream {
  if (step.expressions === null) return rows;
  const keyOf = keyFunctionOf(step.expressions, onProblemOfStream(context));
  const tombstoneKeyOf = tombstoneKeyFunctionOf(step, context.onProblem);
  const keepsWindow = step.key.window !== null;
  return addOperator(rows, `${step.id}-key`, "select key", (record, operator) => {
    const columns = record.value === null ? tombstoneKeyOf(record.key) : keyOf(record.value);
    if (columns === null) return;
    let key: RowKey | null = isNullKey(columns) ? null : columns;
    if (keepsWindow && key !== null)
      key = record.key !== null && isWindowed(record.key) ? { key: columns, window: record.key.window } : null;
    operator.emit(withKeyValue(record, key, record.value));
  });
}

function streamOf(context: BuildContext, step: Step, demand: Demand): RowStream {
  const onProblem = onProblemOfStream(context);
  const named = { name: step.id };
  if (step.kind === "source") return readSource(context, step, false) as RowStream;
  if (step.kind === "changes") throw new TypeError(`step ${step.id} produces a table`);
  if (step.kind === "join") {
    const [onLeft, onRight] = demandsOnSides(step, demand);
    const left = streamOf(context, step.left, onLeft);
    const rows =
      step.right.produces === "TABLE"
        ? joinStreamWithTable(context, step, left, tableOf(context, step.right, onRight))
        : joinStreams(context, step, left, streamOf(context, step.right, onRight));
    const timeSlot = step.rowTypes.length - 1;
    return demand.slots.includes(timeSlot) ? (withRowTime(rows as Changes, step.id, timeSlot) as RowStream) : rows;
  }
  const input = streamOf(context, step.input, demandOnInput(step, demand));
  switch (step.kind) {
    case "filter":
      return input.filter(conditionOf(step, onProblem), named);
    case "project": {
      const project = projectionOf(step, onProblem, demand.names);
      return (input as Changes).mapValues((row) => row && project(row), named) as RowStream;
    }
    case "explode":
      return input.flatMapValues(explosionOf(step, onProblem, demand.names.length > 0), named);
    case "rekey": {
      const rows = selectKey(context, step, input);
      return isRepartitioned(context, step) ? (repartition(context, step, rows as Changes) as RowStream) : rows;
    }
    case "aggregate":
      throw new TypeError(`step ${step.id} aggregates, so it cannot produce a stream`);
  }
}

function toTable(changes: Changes, step: Step, { isStored }: Demand): RowTable {
  const name = `${step.id}-table`;
  return changes.toTable({ name, ...storeSerdes(step), ...(isStored && { store: name }) }) as RowTable;
}

/** XT41. `step` is the source, or the step that repartitions it. */
function gatherTable(context: BuildContext, step: Step, source: StepOf<"source">, demand: Demand): RowTable {
  const partitions = step.kind === "rekey" && isRepartitioned(context, step) ? step.partitions : null;
  const changes = readSource(context, source, demand.readsAll, partitions !== null);
  const name = `${step.id}-table`;
  const { key, value } = storeSerdes(step);
  // Where the query needs no store of its own, a cache would only merge and delay its updates.
  const options = { key, value, ...(demand.isStored ? { store: name } : { caching: false }) };
  const topic =
    partitions === null
      ? null
      : { name: step.id, key: partitionKeySerde(context, step), value, numberOfPartitions: partitions };
  return toGatheredTable(changes, name, options, topic) as RowTable;
}

function toChanges(table: RowTable, step: Step): Changes {
  return table.toStream({ name: `${step.id}-changes` }) as Changes;
}

/** Lookups and old values have no record to take ROWTIME from, so a table that needs it is stored again with it. */
function withTableRowTime(step: Step, slot: number, demand: Demand, build: (isStored: boolean) => RowTable): RowTable {
  if (!demand.slots.includes(slot)) return build(demand.isStored);
  return toTable(withRowTime(toChanges(build(false), step), step.id, slot), step, demand);
}

function hasOldValues(step: Step, { isStored, slots }: Demand): boolean {
  if (isStored) return true;
  if (step.kind === "aggregate") return !slots.includes(aggregateTimeSlot(step));
  return step.kind === "join" && step.foreignKey === null && !slots.includes(step.rowTypes.length - 1);
}

function tableOf(context: BuildContext, step: Step, demand: Demand): RowTable {
  const { onProblem } = context;
  const named = { name: step.id };
  if (step.kind === "source" && step.gathers) return gatherTable(context, step, step, demand);
  if (step.kind === "source")
    return toTable(readSource(context, step, demand.readsAll, demand.hasMovedKeys), step, demand);
  if (step.kind === "changes") throw new TypeError(`step ${step.id} must be the root of its plan`);
  if (step.kind === "join") {
    const [onLeft, onRight] = demandsOnSides(step, demand);
    const [left, right] = [tableOf(context, step.left, onLeft), tableOf(context, step.right, onRight)];
    return withTableRowTime(step, step.rowTypes.length - 1, demand, (isStored) =>
      step.foreignKey === null
        ? joinTables(context, step, left, right)
        : joinByForeignKey(context, step, left, right, isStored),
    );
  }
  const onInput = demandOnInput(step, demand);
  switch (step.kind) {
    case "filter": {
      const input = tableOf(context, step.input, onInput);
      if (hasOldValues(step.input, onInput)) return input.filter(conditionOf(step, onProblem), named);
      return toTable(filterChanges(context, step, toChanges(input, step)), step, demand);
    }
    case "project":
      return tableOf(context, step.input, onInput).mapValues(projectionOf(step, onProblem, demand.names), named);
    case "rekey": {
      if (step.gathers && step.input.kind === "source") return gatherTable(context, step, step.input, onInput);
      if (!isRepartitioned(context, step)) return tableOf(context, step.input, onInput);
      const input = tableOf(context, step.input, { ...onInput, isStored: false, hasMovedKeys: gathersByTime(step) });
      const changes = repartition(context, step, toChanges(input, step));
      // A key's records come from several partitions, so a store must keep the one with the latest timestamp (SM18).
      if (gathersByTime(step)) return toTable(changes, step, { ...demand, isStored: true });
      return toTable(asTableChanges(changes), step, demand);
    }
    case "aggregate":
      return withTableRowTime(step, aggregateTimeSlot(step), demand, () =>
        step.input.produces === "TABLE"
          ? aggregateTable(context, step, tableOf(context, step.input, onInput))
          : aggregateStream(context, step, streamOf(context, step.input, onInput)),
      );
    case "explode":
      throw new TypeError(`step ${step.id} calls a table function, so it cannot produce a table`);
  }
}

/** Adds the operators of a whole query. `names` are those of the columns in the row of `root`. */
export function addSteps(context: BuildContext, root: Step, names: readonly string[]): Changes {
  const demand: Demand = { slots: [...root.rowTypes.keys()], isStored: false, readsAll: false, names };
  if (root.kind === "changes") return applyChangeEvents(context, root);
  if (root.produces === "STREAM") return streamOf(context, root, demand) as Changes;
  return tableOf(context, root, demand).toStream({ name: "result-changes" }) as Changes;
}
