/** The transforms of a connector in their order, each with its predicate. */
import { parseSettings } from "../config/parse-settings.ts";
import type { ConnectRecord } from "../plugin/record.ts";
import type { SettingDefs } from "../plugin/setting.ts";
import { findPlugin } from "../thread/load-plugins.ts";
import type { Settings, TransformUse } from "../thread/thread-calls.ts";

export interface Transformation {
  /** The class name, for error messages. */
  readonly name: string;
  readonly apply: (record: ConnectRecord) => ConnectRecord | null;
}

export async function openTransforms(uses: readonly TransformUse[]): Promise<Transformation[]> {
  const opened: Transformation[] = [];
  for (const { plugin, settings, predicate } of uses) {
    const found = await findPlugin(plugin, "transformation");
    const apply = found.create(checkedConfig(found.config, settings, plugin.name));
    if (predicate === null) {
      opened.push({ name: found.name, apply });
      continue;
    }
    const condition = await findPlugin(predicate.plugin, "predicate");
    const holds = condition.create(checkedConfig(condition.config, predicate.settings, predicate.plugin.name));
    const { negate } = predicate;
    opened.push({ name: found.name, apply: (record) => (holds(record) === negate ? record : apply(record)) });
  }
  return opened;
}

function checkedConfig(defs: SettingDefs, settings: Settings, of: string) {
  const { config, errors } = parseSettings(defs, settings);
  const [error] = [...errors.values()].flat();
  if (error !== undefined) throw new Error(`${of}: ${error}`);
  return config;
}
