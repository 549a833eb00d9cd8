/** The columns that a registered schema describes (XF14). */
import type { FetchedSchema } from "@vitrine/formats/registry-client";
import { ValueError } from "../../language/errors.ts";
import { type Field, formatType, type SqlType } from "../../language/types.ts";
import { withoutSystemNames } from "../field-names.ts";
import { isProtobuf } from "../wrapping.ts";
import { typeOfShape } from "./convert.ts";
import type { TopicPart } from "./schema-format.ts";
import { parseSchema, schemaFormatOf } from "./schemas.ts";

export function typeOfSchema(schema: FetchedSchema, { format }: Pick<TopicPart, "format">, hasTimes = false): SqlType {
  const shape = schemaFormatOf(format).shapeOf(parseSchema(schema, format), format);
  const type = typeOfShape(shape, format.schemaId === undefined, hasTimes);
  if (type === null) throw new ValueError(`schema ${schema.id} has no equivalent in SQL; declare the columns`);
  return type;
}

/** A key is one column, except in Protobuf, whose keys are always wrapped. */
export function columnsOfSchema(
  schema: FetchedSchema,
  { isKey, format }: Omit<TopicPart, "topic">,
  hasTimes = false,
): Field[] {
  const type = typeOfSchema(schema, { format }, hasTimes && !isKey);
  if (!isProtobuf(format) && (isKey || !format.isWrapped)) return [{ name: isKey ? "ROWKEY" : "ROWVAL", type }];
  if (type.kind !== "STRUCT")
    throw new ValueError(`schema ${schema.id} describes a single ${formatType(type)}; set WRAP_SINGLE_VALUE=false`);
  if (type.fields.length === 0) throw new ValueError(`schema ${schema.id} has no field that SQL can read`);
  return isKey ? [...type.fields] : withoutSystemNames(type.fields);
}
