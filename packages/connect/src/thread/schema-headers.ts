/** The last step before a source's converters: lets the connector describe in a header the schemas that they drop. */
import type { SourceConnector } from "../plugin/connector.ts";
import type { Transformation } from "../transforms/open-transforms.ts";

interface ConverterUse {
  readonly name: string;
  readonly settings: ReadonlyMap<string, string>;
}

function dropsSchemas({ name, settings }: ConverterUse): boolean {
  if (name === "org.apache.kafka.connect.storage.StringConverter") return true;
  const isJson = name === "org.apache.kafka.connect.json.JsonConverter";
  return isJson && settings.get("schemas.enable")?.trim().toLowerCase() === "false";
}

/** No step if there is nothing to describe. */
export function schemaHeaders(
  headerOf: SourceConnector["schemaHeader"],
  converters: { readonly key: ConverterUse; readonly value: ConverterUse },
): Transformation[] {
  const parts = (["key", "value"] as const).filter((part) => dropsSchemas(converters[part]));
  if (headerOf === undefined || parts.length === 0) return [];
  const apply: Transformation["apply"] = (record) => {
    let { headers } = record;
    for (const part of parts) {
      const { schema, value } = record[part];
      const header = schema && value !== null ? headerOf(schema, part) : null;
      if (header !== null) headers = [...headers, header];
    }
    return headers === record.headers ? record : { ...record, headers };
  };
  return [{ name: "schema headers", apply }];
}
