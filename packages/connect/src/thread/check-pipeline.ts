/**
 * Validates a configuration's converters and transforms before any record reaches them, and reports which settings they
 * use.
 */
import { parseSettings } from "../config/parse-settings.ts";
import type { SettingFault } from "../plugin/connector.ts";
import { definedNames, describeSettings } from "./describe-plugin.ts";
import { TrackedSettings } from "./tracked-settings.ts";
import { findPlugin } from "./load-plugins.ts";
import type { PartUse, PipelineCheck, PipelineConfig } from "./thread-calls.ts";

export async function checkPipeline(pipeline: PipelineConfig): Promise<PipelineCheck> {
  const errors: SettingFault[] = [];
  const uses: string[] = [];
  for (const part of ["key", "value", "header"] as const) {
    const { within, plugin, settings } = pipeline[part];
    const converter = await findPlugin(plugin, "converter");
    const tracked = new TrackedSettings(settings);
    errors.push(...thrownBy(() => converter.create(tracked, part), within, within));
    uses.push(...Array.from(tracked.accessed, (name) => `${within}.${name}`));
  }
  const steps = pipeline.transforms.flatMap(({ predicate, ...transform }) => {
    uses.push(`${transform.within}.predicate`, `${transform.within}.negate`);
    return predicate === null ? [transform] : [transform, predicate];
  });
  // Several transforms may have the same predicate.
  for (const step of new Map(steps.map((step) => [step.within, step])).values()) {
    const checked = await checkStep(step);
    errors.push(...checked.errors);
    uses.push(...checked.uses);
  }
  return { errors, uses };
}

async function checkStep({ within, plugin, settings }: PartUse): Promise<PipelineCheck> {
  const step = await findPlugin(plugin, "transformation", "predicate");
  const { config, errors } = parseSettings(step.config, settings);
  const uses = ["type", ...definedNames(describeSettings(step.config), settings)].map((name) => `${within}.${name}`);
  if (errors.size === 0) return { errors: thrownBy(() => step.create(config), within, `${within}.type`), uses };
  const reported = [...errors].flatMap(([name, messages]) =>
    messages.map((message) => ({ setting: `${within}.${name}`, message: `${within}: ${message}` })),
  );
  return { errors: reported, uses };
}

function thrownBy(create: () => unknown, within: string, setting: string): readonly SettingFault[] {
  try {
    create();
    return [];
  } catch (error) {
    return [{ setting, message: `${within}: ${(error as Error).message}` }];
  }
}
