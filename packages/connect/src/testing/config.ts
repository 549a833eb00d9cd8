import { parseSettings } from "../config/parse-settings.ts";
import type { ConfigOf, SettingDefs } from "../plugin/setting.ts";

/** Parses settings, and throws with the messages that `config/validate` would return. */
export function configOf<Defs extends SettingDefs>(
  defs: Defs,
  settings: Readonly<Record<string, string>>,
): ConfigOf<Defs> {
  const { config, errors } = parseSettings(defs, new Map(Object.entries(settings)));
  const messages = [...errors.values()].flat();
  if (messages.length > 0) throw new Error(messages.join("; "));
  return config;
}
