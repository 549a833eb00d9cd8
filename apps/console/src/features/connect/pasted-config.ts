import { errorMessageOf } from "@vitrine/core";
import { memberSlices } from "@vitrine/live-client";
import { unquoted } from "../../format/json-fields.ts";

/** Reads an object of settings, or Connect's `{ name, config }`. Numbers keep their digits, and nulls are omitted. */
export function parsePastedConfig(text: string): ReadonlyMap<string, string> | { readonly error: string } {
  try {
    JSON.parse(text);
  } catch (error) {
    return { error: `Invalid JSON: ${errorMessageOf(error)}.` };
  }
  if (!text.trimStart().startsWith("{")) return { error: "Paste a JSON object of settings." };
  const outer = memberSlices(text, 0);
  const config = outer.get("config");
  const members = config?.startsWith("{") === true ? memberSlices(config, 0) : outer;
  if (outer.has("name")) members.set("name", outer.get("name")!);
  const settings = new Map<string, string>();
  for (const [name, json] of members) {
    if (/^[[{]/.test(json))
      return { error: `The setting ${name} must be a string, number or boolean. Write a list as "a,b".` };
    if (json !== "null") settings.set(name, unquoted(json));
  }
  return settings;
}
