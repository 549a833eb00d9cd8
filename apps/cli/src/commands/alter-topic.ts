/** `vitrine topics alter`. */
import type { ConfigEntry, TopicDetail, WouldChangeConfig, WouldDelete } from "@vitrine/api";
import { counted, objectOf } from "@vitrine/core";
import { type ClusterApi, topicPath } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print, warn } from "./run-command.ts";

interface AlterOptions extends CommonOptions {
  readonly partitions?: number;
  readonly config?: readonly (readonly [string, string])[];
  readonly deleteConfig?: readonly string[];
  readonly dryRun?: boolean;
}

export async function alterTopic(api: ClusterApi, name: string, options: AlterOptions): Promise<void> {
  const { config = [], deleteConfig = [], dryRun = false } = options;
  const changes = new Map<string, string | null>([...config, ...deleteConfig.map((key) => [key, null] as const)]);
  if (options.partitions === undefined && changes.size === 0)
    throw new CommandError("Specify a change with --partitions, --config or --delete-config.");
  const both = config.find(([key]) => deleteConfig.includes(key));
  if (both !== undefined) throw new CommandError(`${both[0]} is given to --config and --delete-config; choose one.`);
  const path = topicPath(name);
  const before = (await api.json<TopicDetail>("GET", path)).partitions.length;
  // The cluster accepts the deletion of any name, so a typo would leave the intended config in force.
  const known = deleteConfig.length === 0 ? [] : await api.list<ConfigEntry>(`${path}/config`);
  const unknown = deleteConfig.find((key) => !known.some((entry) => entry.name === key));
  if (unknown !== undefined)
    throw new CommandError(`${unknown} is not a topic config; \`vitrine topics describe\` lists those that are set.`);
  const { partitions = before } = options;
  const grow = (query = {}) => api.text("PATCH", path, { json: { partitions }, query });
  // Validated first and applied last, so that an invalid count or config changes nothing.
  if (partitions !== before) await grow({ dry_run: true });
  const json = objectOf(changes);
  const request = { json, query: { dry_run: dryRun } };
  const { would_delete: loss }: Partial<WouldChangeConfig> =
    changes.size === 0 ? {} : await api.json("PATCH", `${path}/config`, request);
  if (partitions !== before && !dryRun) await grow();

  const parts = Array.from(changes, ([key, value]) => (value === null ? `default ${key}` : `${key}=${value}`));
  if (options.partitions !== undefined) parts.unshift(counted(partitions, "partition"));
  const text = `Topic ${name} ${dryRun ? "would have" : "now has"} ${parts.join(", ")}.${loss ? ` ${lossText(loss)}` : ""}`;
  await print(options, { name, partitions, config: json, dry_run: dryRun, would_delete: loss }, escapeText(text));
  if (partitions !== before && !options.json) warn("With more partitions, a key may map to another one than before.");
}

function lossText({ records, compactable, unavailable }: WouldDelete): string {
  if (unavailable.length > 0)
    return `This may delete records, which could not be counted in ${counted(unavailable.length, "partition")}.`;
  return `${compactable === undefined ? "Retention" : "Compaction and retention"} would delete up to ${counted(records, "record")}.`;
}
