/** The settings that only Confluent's JSON Schema converter has. */
import { DEFAULTS } from "@vitrine/connect/plugin";
import { flagOf } from "../converter-settings.ts";

export interface JsonOptions {
  /** Decimals are written as JSON numbers, not as base64. */
  readonly isDecimalNumeric: boolean;
  readonly replacesNull: boolean;
  readonly allowsAdditionalProperties: boolean;
  /** `object.additional.properties` is not set, so the subject of a captured table may be closed (IO103). */
  readonly closesTables: boolean;
  /** Values that are written are always validated. */
  readonly validatesReads: boolean;
}

/** Throws if a setting is invalid. */
export function readJsonOptions(settings: ReadonlyMap<string, string>): JsonOptions {
  const format = settings.get("decimal.format")?.trim() ?? "BASE64";
  if (!/^(?:BASE64|NUMERIC)$/i.test(format)) throw new Error(`decimal.format must be BASE64 or NUMERIC, not ${format}`);
  return {
    isDecimalNumeric: format.toUpperCase() === "NUMERIC",
    replacesNull:
      flagOf(settings, "replace.null.with.default", settings.get(DEFAULTS) === "0.6") &&
      !flagOf(settings, "ignore.default.for.nullables", false),
    allowsAdditionalProperties: flagOf(settings, "object.additional.properties", true),
    closesTables: settings.get("object.additional.properties") === undefined,
    validatesReads: flagOf(settings, "json.fail.invalid.schema", false),
  };
}
