/** Applies a source's `converterDefaults` (CN58). */
import type { SourceConnector } from "../plugin/connector.ts";
import type { PartUse, PipelineConfig, TaskStart } from "./thread-calls.ts";

export function withConverterDefaults(
  { pipeline, settings }: Pick<TaskStart, "pipeline" | "settings">,
  { converterDefaults = {} }: Pick<SourceConnector, "converterDefaults">,
): PipelineConfig {
  const defaults = Object.entries(converterDefaults).flatMap(([name, implied]) =>
    settings.has(name) ? Object.entries(implied) : [],
  );
  const use = (part: PartUse): PartUse => ({ ...part, settings: new Map([...defaults, ...part.settings]) });
  return { ...pipeline, key: use(pipeline.key), value: use(pipeline.value), header: use(pipeline.header) };
}
