/** `topic.creation.*` (KIP-158): how a source connector's missing topics are created (CN45). */
import { editDistance, objectOf } from "@vitrine/core";
import type { TopicSpec } from "@vitrine/kafka-client";
import type { Settings } from "../cluster/connector-table.ts";
import { javaPattern, javaPatternError } from "../java/pattern.ts";
import type { SettingFault } from "../plugin/connector.ts";
import type { SettingDef } from "../plugin/setting.ts";
import { parseSettings } from "./parse-settings.ts";

export interface TopicCreation {
  readonly specOf: (topic: string) => TopicSpec;
  /** The given settings that belong to one of the groups. */
  readonly uses: readonly string[];
  readonly errors: readonly SettingFault[];
}

const COUNT = { type: "int", doc: "", default: null, min: -1 } as const satisfies SettingDef;
const PATTERNS = {
  type: "list",
  doc: "",
  default: [],
  check: (list) =>
    list
      .split(",")
      .map((pattern) => javaPatternError(pattern.trim()))
      .find((error) => error !== null) ?? null,
} as const satisfies SettingDef;

const GROUP = { include: PATTERNS, exclude: PATTERNS, partitions: COUNT, "replication.factor": COUNT } as const;

export function readTopicCreation(names: readonly string[], settings: Settings): TopicCreation {
  const fallback = readGroup("default", settings);
  const groups = names.filter((name) => name !== "default").map((name) => readGroup(name, settings));
  return {
    specOf(name) {
      const group = groups.find(({ matches }) => matches(name)) ?? fallback;
      return {
        name,
        partitions: group.partitions ?? fallback.partitions ?? -1,
        replicationFactor: group.replicationFactor ?? fallback.replicationFactor ?? -1,
        configs: { ...fallback.configs, ...group.configs },
      };
    },
    uses: [fallback, ...groups].flatMap(({ uses }) => uses),
    errors: [fallback, ...groups].flatMap(({ errors }) => errors),
  };
}

function readGroup(name: string, settings: Settings) {
  const prefix = `topic.creation.${name}.`;
  const uses = [...settings.keys()].filter((setting) => setting.startsWith(prefix));
  const own = new Map(uses.map((setting) => [setting.slice(prefix.length), settings.get(setting)!]));
  const { config, errors } = parseSettings(GROUP, own);
  const anyOf = (patterns: readonly string[], topic: string) => patterns.some((one) => javaPattern(one).matches(topic));
  // Other names are topic settings, which only the cluster knows. None of them resembles one of the group's.
  const isMisspelt = (key: string) =>
    !Object.hasOwn(GROUP, key) && Object.keys(GROUP).some((known) => editDistance(key, known) <= 2);
  return {
    uses: uses.filter((setting) => !isMisspelt(setting.slice(prefix.length))),
    errors: [...errors].map(([setting, [message]]): SettingFault => ({
      setting: prefix + setting,
      message: message!.replace(`configuration ${setting}`, `configuration ${prefix}${setting}`),
    })),
    matches: (topic: string) => anyOf(config.include, topic) && !anyOf(config.exclude, topic),
    partitions: config.partitions,
    replicationFactor: config["replication.factor"],
    configs: objectOf([...own].flatMap(([key, text]) => (Object.hasOwn(GROUP, key) ? [] : [[key, text.trim()]]))),
  };
}
