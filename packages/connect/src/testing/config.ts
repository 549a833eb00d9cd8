import { parseSettings } from "../config/parse-settings.ts";
import type { ConfigOf, SettingDefs } from "../plugin/setting.ts";

/** Parses settings, and throws with the messages that `config/validate` would return. */
export function configOf<Defs extends SettingDefs>(
  defs: Defs,
  settings: Readonly<Record<string, string>>,
): ConfigOf<Defs> {
  const { config, faults } = parseSettings(defs, new Map(Object.entries(settings)));
  const sentences = [...faults.values()].flat();
  if (sentences.length > 0) throw new Error(sentences.join("; "));
  return config;
}
