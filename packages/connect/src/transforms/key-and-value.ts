/** Transforms that exist twice, for the key and for the value: `ReplaceField$Key`, `ReplaceField$Value`. */
import type { ConnectRecord } from "../plugin/record.ts";
import type { SchemaAndValue } from "../plugin/schema.ts";
import type { ConfigOf, SettingDefs } from "../plugin/setting.ts";
import type { TransformPlugin } from "../plugin/transform.ts";

export const PACKAGE = "org.apache.kafka.connect.transforms";

export interface PartTransform<Defs extends SettingDefs> {
  readonly name: string;
  readonly doc: string;
  readonly config: Defs;
  /** Returns the function that changes a key or value. */
  create(config: ConfigOf<Defs>): (part: SchemaAndValue, record: ConnectRecord) => SchemaAndValue;
}

export function forKeyAndValue<const Defs extends SettingDefs>(transform: PartTransform<Defs>): TransformPlugin[] {
  const { name, doc, config } = transform;
  const plugins = (["key", "value"] as const).map((of): TransformPlugin<Defs> => {
    const own = `${name}$${of === "key" ? "Key" : "Value"}`;
    return {
      type: "transformation",
      name: `${PACKAGE}.${own}`,
      aliases: [own],
      version: "1.0",
      doc: `${doc} Applies to the ${of}.`,
      config,
      create(settings) {
        const change = transform.create(settings);
        return (record) => ({ ...record, [of]: change(record[of], record) });
      },
    };
  });
  return plugins;
}
