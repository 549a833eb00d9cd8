/**
 * Tells a column that a record lacks from one that is null. Both are read as NULL, but only the first means that the
 * producer has renamed or removed a field (XT40).
 */
import type { Serde } from "@vitrine/streams";
import type { Row } from "../values/value.ts";

/** Null unless a value is being read for `withAbsentColumns`. Reading is synchronous. */
let collected: number[] | null = null;
const NONE: readonly number[] = [];

/** For the readers of formats. `index` counts the value columns. */
export function noteAbsentColumn(index: number): void {
  if (collected !== null && !collected.includes(index)) collected.push(index);
}

/**
 * Appends the absent columns to each row that has any, as one more element. A task reads records ahead of processing
 * them, so the list must stay with its row.
 */
export function withAbsentColumns(serde: Serde<Row>): Serde<Row> {
  let spare: number[] = [];
  const collecting =
    <Input, Context>(read: (input: Input, context: Context) => Row) =>
    (input: Input, context: Context) => {
      collected = spare;
      try {
        const row = read(input, context);
        return spare.length === 0 ? row : [...row, spare];
      } finally {
        collected = null;
        if (spare.length > 0) spare = [];
      }
    };
  return {
    ...serde,
    deserialize: collecting(serde.deserialize.bind(serde)),
    ...(serde.fromBinaryString && { fromBinaryString: collecting(serde.fromBinaryString.bind(serde)) }),
  };
}

/** `width` is the number of value columns. */
export function absentColumnsOf(row: Row, width: number): readonly number[] {
  return row.length > width ? (row[width] as readonly number[]) : NONE;
}
