import { decimalTypeOf } from "../avro/decimal.ts";
import type { AvroType } from "../avro/types.ts";
import { type CellKind, type Columns, UNKNOWN_COLUMN } from "./columns.ts";

export function avroColumns(root: AvroType): Columns {
  const branches = root.kind === "union" ? root.branches : [root];
  return {
    names: branches.flatMap((type) => (type.kind === "record" ? type.fields.map(({ name }) => name) : [])),
    kindsOf(column) {
      const types = column === null ? [root] : branches.flatMap((type) => memberOf(type, column) ?? []);
      return types.length === 0 ? UNKNOWN_COLUMN : types.flatMap(kindsOf);
    },
  };
}

function memberOf(type: AvroType, column: string | number): AvroType | undefined {
  if (typeof column === "number") return type.kind === "array" ? type.items : undefined;
  if (type.kind === "map") return type.values;
  return type.kind === "record" ? type.fields.find(({ name }) => name === column)?.type : undefined;
}

function kindsOf(type: AvroType): readonly CellKind[] {
  switch (type.kind) {
    case "null":
    case "boolean":
    case "string":
      return [type.kind];
    case "int":
    case "long":
    case "float":
    case "double":
      return ["number"];
    case "bytes":
      return decimalTypeOf(type) === null ? ["string"] : [];
    case "enum":
    case "fixed":
      return [];
    case "union":
      return type.branches.flatMap(kindsOf);
    case "array":
    case "map":
    case "record":
      return ["container"];
  }
}
