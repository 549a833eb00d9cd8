/** Warnings for unused settings (CN28). Most are misspelt, or belong to another connector. */
import { closest, editDistance } from "@vitrine/core";
import type { Settings } from "../cluster/connector-table.ts";
import type { SettingFault } from "../plugin/connector.ts";

/** The largest edit distance that is treated as a typo. */
const TYPOS_MAX = 3;
const OF_PIPELINE = /^(?:transforms|predicates|(?:key|value|header)\.converter)\./;

/**
 * `defined`: the connector's and the framework's settings. `ofPipeline`: the settings that its converters and
 * transforms read, or null if unknown.
 */
export function unusedSettings(
  given: Settings,
  defined: Iterable<string>,
  ofPipeline: readonly string[] | null,
): readonly SettingFault[] {
  const used = new Set([...defined, ...(ofPipeline ?? [])].filter((name) => workersConverter(given, name) === null));
  const free = [...used].filter((name) => !given.has(name));
  return Array.from(given.keys()).flatMap((setting) => {
    if (used.has(setting) || (ofPipeline === null && OF_PIPELINE.test(setting))) return [];
    const converter = workersConverter(given, setting);
    if (converter !== null) {
      const message =
        `${setting} has no effect without ${converter}: ` + "the worker's default converter uses the worker's settings";
      return [{ setting, message }];
    }
    const near = closest(setting, free);
    const hint = near !== undefined && editDistance(setting, near) <= TYPOS_MAX ? `; did you mean ${near}?` : "";
    return [{ setting, message: `${setting} has no effect: unknown setting${hint}` }];
  });
}

/** For a converter's setting, returns its `*.converter` prefix if the connector uses the worker's default converter. */
function workersConverter(given: Settings, setting: string): string | null {
  const converter = /^((?:key|value|header)\.converter)\./.exec(setting)?.[1];
  return converter === undefined || given.has(converter) ? null : converter;
}
