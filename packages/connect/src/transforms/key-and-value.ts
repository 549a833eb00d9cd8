/** Transforms that exist twice, for the key and for the value: `ReplaceField$Key`, `ReplaceField$Value`. */
import type { ConnectRecord } from "../plugin/record.ts";
import type { SchemaAndValue } from "../plugin/schema.ts";
import type { ConfigOf, SettingDefs } from "../plugin/setting.ts";
import type { TransformPlugin } from "../plugin/transform.ts";
import { type Part, relabelled } from "./type-labels.ts";

export const PACKAGE = "org.apache.kafka.connect.transforms";

export interface PartTransform<Defs extends SettingDefs> {
  readonly name: string;
  readonly doc: string;
  readonly config: Defs;
  /** Returns the function that changes a key or value. */
  create(config: ConfigOf<Defs>, of: Part): (part: SchemaAndValue, record: ConnectRecord) => SchemaAndValue;
  /** Returns the function that gives a field of `part` its type label after the change, or null to keep the label. */
  relabeller?(config: ConfigOf<Defs>): (field: string, label: string, part: SchemaAndValue) => string | null;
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
        const change = transform.create(settings, of);
        const relabel = transform.relabeller?.(settings);
        return (record) => {
          const changed = { ...record, [of]: change(record[of], record) };
          if (relabel === undefined || record.headers.length === 0) return changed;
          return { ...changed, headers: relabelled(record, of, (field, label) => relabel(field, label, record[of])) };
        };
      },
    };
  });
  return plugins;
}
