/** How sinks write the decimals, dates and times of records with a schema (IO8). Plain JSON is written as it is. */
import { dataJson, exactDigits, jsonOf, type SchemaAndValue, type ValueForms } from "@vitrine/connect/plugin";
import { valueForms } from "@vitrine/connect/plugin";

export const DECIMAL_FORMAT = {
  type: "string",
  doc: "Writes the decimals of records with a schema as Kafka's JsonConverter does. Unset: all are plain numbers.",
  default: null,
  earlierDefault: "BASE64",
  oneOf: ["BASE64", "NUMERIC"],
  importance: "low",
} as const;

export const TIME_FORMAT = {
  type: "string",
  doc: "Writes the dates and times of records with a schema as ISO 8601 text, or as Kafka's numbers.",
  default: "ISO",
  earlierDefault: "NUMERIC",
  oneOf: ["ISO", "NUMERIC"],
  importance: "low",
} as const;

export const FORM_SETTINGS = { "decimal.format": DECIMAL_FORMAT, "time.format": TIME_FORMAT } as const;

export interface FormConfig {
  readonly "decimal.format": string | null;
  readonly "time.format": string;
}

export const formsOf = (config: FormConfig): ValueForms => valueForms(config["decimal.format"], config["time.format"]);
export const keyFormsOf = (config: FormConfig): ValueForms => ({ ...formsOf(config), isKey: true });

export function sinkJson(data: SchemaAndValue, forms: ValueForms): string {
  if (data.schema && (forms.numericDecimals || forms.plainDecimals === true || forms.isoTimes === true))
    return dataJson(data, { ...forms, defaults: "absent" });
  return exactDigits(data, "value") ?? jsonOf(data.value);
}
