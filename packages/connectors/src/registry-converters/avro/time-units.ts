/** A registered schema may count time in other units than the record's schema. The number would fit and be wrong. */
import { DATE, type Schema, TIME, TIMESTAMP } from "@vitrine/connect/plugin";
import type { AvroType } from "@vitrine/formats/codecs";

const LOGICAL_TYPES: ReadonlyMap<string, string> = new Map([
  [DATE, "date"],
  [TIME, "time-millis"],
  [TIMESTAMP, "timestamp-millis"],
  ["io.debezium.time.Date", "date"],
  ["io.debezium.time.Time", "time-millis"],
  ["io.debezium.time.MicroTime", "time-micros"],
  ["io.debezium.time.NanoTime", "time-nanos"],
  ["io.debezium.time.Timestamp", "timestamp-millis"],
  ["io.debezium.time.MicroTimestamp", "timestamp-micros"],
  ["io.debezium.time.NanoTimestamp", "timestamp-nanos"],
]);

/** Throws at the first field whose units differ. A union is checked only if it has one non-null branch. */
export function checkTimeUnits(schema: Schema, type: AvroType, path = "", seen = new Set<unknown>()): void {
  switch (type.kind) {
    case "union": {
      const [only, second] = type.branches.filter(({ kind }) => kind !== "null");
      if (only !== undefined && second === undefined) checkTimeUnits(schema, only, path, seen);
      return;
    }
    case "array":
      return schema.items && checkTimeUnits(schema.items, type.items, `${path}/items`, seen);
    case "map":
      return schema.values && checkTimeUnits(schema.values, type.values, `${path}/values`, seen);
    case "record":
      if (seen.has(schema.fields)) return;
      seen.add(schema.fields);
      for (const { field, schema: of } of schema.fields ?? []) {
        const target = type.fields.find(({ name }) => name === field);
        if (target !== undefined) checkTimeUnits(of, target.type, `${path}/${field}`, seen);
      }
      return;
    default: {
      const [ours, theirs] = [LOGICAL_TYPES.get(schema.name ?? ""), type.properties.get("logicalType")];
      if (ours !== undefined && typeof theirs === "string" && theirs.replace("local-", "") !== ours)
        throw new Error(`${path || "the value"}: the record has ${ours}, but the registered schema has ${theirs}`);
    }
  }
}
