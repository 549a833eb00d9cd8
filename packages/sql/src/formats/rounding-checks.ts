/** A record does not fit an undeclared topic's columns if an inferred DOUBLE would change one of its numbers (XQ8). */
import type { Serde } from "@vitrine/streams";
import type { SourceDefinition } from "../catalog/definitions.ts";
import { ValueError } from "../language/errors.ts";
import { isSameType } from "../language/types.ts";
import type { Row } from "../values/value.ts";
import { roundingTest, widenLayout } from "./infer-wider.ts";

/** The serde throws a `ValueError` for such a record. Only a suspicious record is parsed again. */
export function rejectingRounded<Data>(
  serde: Serde<Data>,
  source: SourceDefinition,
  part: "key" | "value",
  valuesOf: (data: Data) => Row | null,
): Serde<Data> {
  if ((part === "key" ? source.keyFormat : source.valueFormat).name !== "JSON") return serde;
  const checks = source.columns
    .filter(({ role }) => role === part)
    .flatMap((column, slot) => {
      const mayBeRounded = roundingTest(column.type);
      return mayBeRounded === null ? [] : [{ column, slot, mayBeRounded }];
    });
  if (checks.length === 0) return serde;
  const checked = (data: Data, json: string) => {
    const values = valuesOf(data);
    for (const { column, slot, mayBeRounded } of checks) {
      if (!mayBeRounded(values?.[slot] ?? null, json)) continue;
      const wider = widenLayout(source, part, Buffer.from(json, "latin1")).columns[source.columns.indexOf(column)]!;
      if (!isSameType(column.type, wider.type))
        throw new ValueError(`${column.name} has a number that DOUBLE would round`);
    }
    return data;
  };
  const fromBinaryString = serde.fromBinaryString?.bind(serde);
  return {
    ...serde,
    deserialize: (bytes, context) => checked(serde.deserialize(bytes, context), Buffer.from(bytes).toString("latin1")),
    ...(fromBinaryString && { fromBinaryString: (json, ...rest) => checked(fromBinaryString(json, ...rest), json) }),
  };
}
