/** Aggregates in memory. Whenever that is full, the groups are merged into those on disk (XV7). */
import type { SqlType } from "../language/types.ts";
import { idsIn } from "../planner/stage.ts";
import { Aggregator, type GroupState } from "../topology/aggregator.ts";
import { isPrimitive } from "../values/compare.ts";
import { ELEMENT_SIZE, sizeOf } from "../values/size.ts";
import type { Row, Value } from "../values/value.ts";
import { rowKeyFor } from "../views/sort-key.ts";
import type { StepOf } from "./plan.ts";
import type { Context, Operator, Rows } from "./rows.ts";
import type { DiskTable } from "./scratch.ts";

/** An array that has grown has room for 16 more elements. */
const GROUP_OVERHEAD_BYTES = 320;
const CALL_OVERHEAD_BYTES = 96;
/** Their states have a bounded size, although some are arrays. */
const SUMS = new Set(["SUM", "SUM_LIST", "AVG"]);

interface Group {
  readonly values: Value[];
  readonly state: GroupState;
  rows: number;
  stateBytes: number;
}

export function groupOperator({ positions, calls, types }: StepOf<"group">, context: Context): Operator {
  const { scratch, onProblem } = context;
  const aggregator = new Aggregator(calls, onProblem);
  const keyTypes = positions.map((position) => types[position]!);
  const storedKeyOf = rowKeyFor(keyTypes);
  const only = positions[0]!;
  const keyOf =
    positions.length === 1 && isPrimitive(types[only]!) ? (row: Row) => row[only]! : rowKeyFor(types, positions);
  const stateTypes = aggregator.stateTypes.slice(-calls.length);
  const growing = calls.filter(({ name }, at) => !SUMS.has(name) && !hasFixedSize(stateTypes[at]!));
  const growingPositions = growing.flatMap(({ args }) => [...idsIn(args)]);
  /** A state is measured whenever its rows have doubled. In between, it is assumed to retain its arguments. */
  const sizeAfter = ({ rows, state, stateBytes }: Group, row: Row) => {
    if ((rows & (rows - 1)) === 0) return 2 * sizeOf(state);
    let bytes = stateBytes;
    for (const position of growingPositions) bytes += 2 * (ELEMENT_SIZE + sizeOf(row[position]!));
    return bytes;
  };
  const finish = (values: Value[], state: GroupState): Row => {
    aggregator.appendResults(state, values);
    return values;
  };

  function* spill(groups: Map<Value, Group>, disk: DiskTable): Rows {
    for (const { values, state } of groups.values()) {
      const key = storedKeyOf(values);
      const [earlier] = disk.entries(key);
      disk.put(key, 0, [
        ...values,
        ...(earlier ? aggregator.merge(earlier.row.slice(positions.length), state) : state),
      ]);
      yield null;
    }
    groups.clear();
  }

  return function* (input) {
    const groups = new Map<Value, Group>();
    let disk: DiskTable | null = null;
    let [added, heldBytes] = [0, 0];
    const hold = (bytes: number) => {
      heldBytes += bytes;
      scratch.freeBytes -= bytes;
    };
    try {
      for (const row of input) {
        if (row !== null) {
          const key = keyOf(row);
          let group = groups.get(key);
          if (group === undefined) {
            group = {
              values: positions.map((position) => row[position]!),
              state: aggregator.initial(),
              rows: 0,
              stateBytes: 0,
            };
            groups.set(key, group);
            hold(GROUP_OVERHEAD_BYTES + CALL_OVERHEAD_BYTES * calls.length + 3 * sizeOf(group.values));
          }
          aggregator.add(group.state, row, ++added);
          if (group.rows++ === 0 || growing.length > 0) {
            const bytes = sizeAfter(group, row);
            hold(bytes - group.stateBytes);
            group.stateBytes = bytes;
          }
          // A quarter of the memory is left for the other operators.
          if (heldBytes > 3 * scratch.freeBytes) {
            yield* spill(groups, (disk ??= scratch.createTable([...keyTypes, ...aggregator.stateTypes])));
            hold(-heldBytes);
          }
        }
        // A null passes through all later operators, which costs more than reading the clock.
        if (row === null || performance.now() >= context.sliceEndMs) yield null;
      }
      if (added === 0 && positions.length === 0) yield finish([], aggregator.initial());
      else if (disk === null) for (const { values, state } of groups.values()) yield finish(values, state);
      else {
        yield* spill(groups, disk);
        hold(-heldBytes);
        for (const { row } of disk.entries()) yield finish(row.slice(0, positions.length), row.slice(positions.length));
      }
    } finally {
      hold(-heldBytes);
      disk?.drop();
    }
  };
}

function hasFixedSize(type: SqlType): boolean {
  if (type.kind === "STRUCT") return type.fields.every((field) => hasFixedSize(field.type));
  return !["STRING", "BYTES", "ARRAY", "MAP"].includes(type.kind);
}
