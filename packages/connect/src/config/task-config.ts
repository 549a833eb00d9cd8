/** Reads a task's converters, transforms and error handling policy from its connector's configuration. */
import type { Settings } from "../cluster/connector-table.ts";
import type { SettingFault } from "../plugin/connector.ts";
import { type ConfigOf, DEFAULTS } from "../plugin/setting.ts";
import type { PartUse, PipelineConfig, PluginRef, TransformUse } from "../thread/thread-calls.ts";
import { COMMON, SINK, SOURCE } from "./framework-settings.ts";
import { javaPattern } from "../java/pattern.ts";
import { parseSettings } from "./parse-settings.ts";
import { readTopicCreation, type TopicCreation } from "./topic-creation.ts";

/** Finds a plugin by name or alias. */
export type FindPlugin = (name: string, type: "converter" | "transformation" | "predicate") => PluginRef | null;

export interface FrameworkConfig {
  readonly common: ConfigOf<typeof COMMON>;
  readonly source: ConfigOf<typeof SOURCE>;
  readonly sink: ConfigOf<typeof SINK>;
  readonly topicCreation: TopicCreation;
  readonly pipeline: PipelineConfig;
  readonly errors: readonly SettingFault[];
}

/** `defaults` are the worker's: its converters with their settings, its schema registry, and its consumer settings. */
export function readFramework(
  type: "source" | "sink",
  settings: Settings,
  defaults: Settings,
  find: FindPlugin,
  loadFailures = "",
): FrameworkConfig {
  const common = parseSettings(COMMON, settings);
  const source = parseSettings(SOURCE, type === "source" ? settings : new Map());
  const sink = parseSettings(SINK, type === "sink" ? new Map([...defaults, ...settings]) : new Map());
  const errors: SettingFault[] = [...common.errors, ...source.errors, ...sink.errors].flatMap(([setting, messages]) =>
    messages.map((message) => ({ setting, message })),
  );
  const topicCreation = readTopicCreation(
    source.config["topic.creation.groups"],
    type === "source" ? settings : new Map(),
  );
  errors.push(...topicCreation.errors);
  const use = (setting: string, name: string, kind: Parameters<FindPlugin>[1], from: Settings): PartUse => {
    const plugin = find(name, kind);
    if (plugin === null && name !== "") {
      const isHalf = find(`${name}$Value`, kind) !== null;
      const hint = isHalf ? `; specify the part to transform: ${name}$Value or ${name}$Key` : loadFailures;
      errors.push({ setting, message: `${kind} ${name} not found${hint}` });
    }
    const within = setting.replace(/\.type$/, "");
    const own = new Map(below(from, `${within}.`)).set(DEFAULTS, common.config[DEFAULTS]);
    return { plugin: plugin ?? { name, module: null }, settings: own, within };
  };
  const converter = (setting: "key.converter" | "value.converter" | "header.converter") => {
    const own = settings.get(setting);
    const name = own ?? defaults.get(setting) ?? "org.apache.kafka.connect.storage.SimpleHeaderConverter";
    const made = use(setting, name, "converter", own === undefined ? defaults : settings);
    const registry = defaults.get("schema.registry.url");
    // The worker's credentials for its registry must not go to another one.
    if (registry === undefined || (made.settings.get("schema.registry.url") ?? registry) !== registry) return made;
    const shared = [...defaults].filter(([name]) => name.startsWith("schema.registry."));
    return { ...made, settings: new Map([...shared, ...made.settings]) };
  };
  const typeOf = (setting: string): string => {
    const name = settings.get(setting);
    if (name === undefined) errors.push({ setting, message: `${setting} is required: it names the class to use` });
    return name ?? "";
  };
  const predicates = new Map(
    (common.config.predicates ?? []).map((name) => {
      const setting = `predicates.${name}.type`;
      return [name, use(setting, typeOf(setting), "predicate", settings)];
    }),
  );
  const transforms = (common.config.transforms ?? []).map((name): TransformUse => {
    const setting = `transforms.${name}.type`;
    const made = use(setting, typeOf(setting), "transformation", settings);
    const condition = settings.get(`transforms.${name}.predicate`)?.trim() || undefined;
    const predicate = condition === undefined ? undefined : predicates.get(condition);
    if (condition !== undefined && predicate === undefined)
      errors.push({
        setting: `transforms.${name}.predicate`,
        message: `the predicate ${condition} is not listed in predicates`,
      });
    const negate = settings.get(`transforms.${name}.negate`)?.trim().toLowerCase() === "true";
    return { ...made, predicate: predicate === undefined ? null : { ...predicate, negate } };
  });
  if (
    type === "sink" &&
    errors.length === 0 &&
    (sink.config.topics.length === 0) === (sink.config["topics.regex"] === "")
  )
    errors.push({ setting: "topics", message: "a sink connector requires exactly one of `topics` and `topics.regex`" });
  const { "errors.retry.timeout": retryTimeoutMs } = common.config;
  return {
    common: common.config,
    source: source.config,
    sink: sink.config,
    topicCreation,
    errors,
    pipeline: {
      key: converter("key.converter"),
      value: converter("value.converter"),
      header: converter("header.converter"),
      transforms,
      errors: {
        tolerate: common.config["errors.tolerance"] === "all",
        retryTimeoutMs: retryTimeoutMs <= 0 ? Infinity : retryTimeoutMs,
        retryDelayMaxMs: common.config["errors.retry.delay.max.ms"],
        log: common.config["errors.log.enable"],
      },
    },
  };
}

/** The worker's defaults, with a connector's own default converter in place of the worker's. */
export function defaultsFor({ converter }: { readonly converter?: string }, ofWorker: Settings): Settings {
  if (converter === undefined) return ofWorker;
  const others = [...ofWorker].filter(([name]) => !/^(?:key|value|header)\.converter/.test(name));
  return new Map([...others, ...["key", "value", "header"].map((of) => [`${of}.converter`, converter] as const)]);
}

/** The consumer group of a sink. */
export function sinkGroup(connector: string, settings: Settings): string {
  return settings.get("consumer.override.group.id")?.trim() || defaultSinkGroup(connector);
}

export function defaultSinkGroup(connector: string): string {
  return `connect-${connector}`;
}

/** A `negate` that would be ignored applies the transform to the wrong records. Running connectors continue. */
export function negateErrors({ common }: FrameworkConfig, settings: Settings): readonly SettingFault[] {
  return common.transforms.flatMap((name) => {
    const setting = `transforms.${name}.negate`;
    const value = settings.get(setting)?.trim().toLowerCase() || "false";
    if (value === "false") return [];
    if (value !== "true") return [{ setting, message: `${setting} must be true or false, not ${value}` }];
    const hasPredicate = (settings.get(`transforms.${name}.predicate`)?.trim() ?? "") !== "";
    return hasPredicate ? [] : [{ setting, message: `${setting} needs transforms.${name}.predicate` }];
  });
}

/** Rejects a sink that consumes its own dead letter queue. Running connectors are not affected. */
export function deadLetterLoopErrors({ sink, errors }: FrameworkConfig): readonly SettingFault[] {
  if (errors.length > 0) return [];
  const setting = "errors.deadletterqueue.topic.name";
  const { topics, "topics.regex": pattern, [setting]: deadLetters } = sink;
  const isRead = topics.includes(deadLetters) || (pattern !== "" && javaPattern(pattern).matches(deadLetters));
  if (deadLetters === "" || !isRead) return [];
  const message =
    `the sink consumes its own dead letter queue ${deadLetters}, so skipped records would loop forever; ` +
    "use another topic";
  return [{ setting, message }];
}

function below(settings: Settings, beginning: string): Settings {
  return new Map(
    [...settings].flatMap(([name, text]) => (name.startsWith(beginning) ? [[name.slice(beginning.length), text]] : [])),
  );
}
