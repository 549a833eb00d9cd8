import { type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { isWrapperDesc } from "@bufbuild/protobuf/wkt";
import { type CellKind, type Columns, UNKNOWN_COLUMN } from "./columns.ts";

export function protobufColumns(message: DescMessage | null): Columns {
  const fields = message === null || isWrapperDesc(message) ? [] : message.fields;
  return {
    names: fields.map(({ name }) => name),
    kindsOf(column) {
      if (column === null) return message === null ? UNKNOWN_COLUMN : kindsOfMessage(message);
      const field = fields.find(({ name, jsonName }) => name === column || jsonName === column);
      return field === undefined ? UNKNOWN_COLUMN : kindsOf(field);
    },
  };
}

function kindsOfMessage(message: DescMessage): readonly CellKind[] {
  return isWrapperDesc(message) ? kindsOf(message.fields[0]) : ["container"];
}

function kindsOf(field: DescField): readonly CellKind[] {
  switch (field.fieldKind) {
    case "list":
    case "map":
      return ["container"];
    case "message":
      return kindsOfMessage(field.message);
    case "enum":
      return ["number"];
    case "scalar":
      if (field.scalar === ScalarType.BOOL) return ["boolean"];
      if (field.scalar !== ScalarType.STRING && field.scalar !== ScalarType.BYTES) return ["number"];
      // All but one of a oneof's columns are empty, so an empty cell means absent.
      return field.oneof === undefined ? ["string"] : [];
  }
}
