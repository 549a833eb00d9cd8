/** A record does not fit an undeclared topic's columns if an inferred DOUBLE would change one of its numbers (XQ8). */
import { binaryStringOf } from "@vitrine/protocol";
import type { Serde } from "@vitrine/streams";
import type { SourceDefinition, TopicLayout } from "../catalog/definitions.ts";
import { ValueError } from "../language/errors.ts";
import { isSameType } from "../language/types.ts";
import type { Row } from "../values/value.ts";
import { mayHaveRoundedFraction } from "./double-digits.ts";
import { roundingTests, widenLayout } from "./infer-wider.ts";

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
    .map((column, slot) => ({ column, slot, sizeTests: roundingTests(column.type) }))
    .filter(({ sizeTests }) => sizeTests.length > 0);
  if (checks.length === 0) return serde;
  const checked = (data: Data, json: string) => {
    const values = valuesOf(data);
    // Both concern the whole record, so its columns share them.
    let hasLongFraction: boolean | undefined;
    let wider: TopicLayout | undefined;
    for (const { column, slot, sizeTests } of checks) {
      const value = values?.[slot] ?? null;
      if (value === null) continue;
      // A rounded integer shows in its size, but 1.000000000000000001 only in the text.
      hasLongFraction ??= mayHaveRoundedFraction(json);
      if (!hasLongFraction && !sizeTests.some((isLarge) => isLarge(value))) continue;
      wider ??= widenLayout(source, part, Buffer.from(json, "latin1"));
      if (!isSameType(column.type, wider.columns[source.columns.indexOf(column)]!.type))
        throw new ValueError(`${column.name} has a number that DOUBLE would round`);
    }
    return data;
  };
  const fromBinaryString = serde.fromBinaryString?.bind(serde);
  return {
    ...serde,
    deserialize: (bytes, context) => checked(serde.deserialize(bytes, context), binaryStringOf(bytes)),
    ...(fromBinaryString && { fromBinaryString: (json, ...rest) => checked(fromBinaryString(json, ...rest), json) }),
  };
}
