/** `vitrine groups alter`, which changes a queue's settings. The server validates their names and values. */
import type { QueueDetail } from "@vitrine/api";
import { objectOf } from "@vitrine/core";
import { type ClusterApi, pathSegment } from "@vitrine/app-server/cluster-api";
import { table } from "@vitrine/app-server/terminal-text";
import { settingRows } from "./describe-queue.ts";
import { type CommonOptions, print } from "./run-command.ts";

interface AlterOptions extends CommonOptions {
  readonly set: readonly (readonly [string, string])[];
}

export async function alterQueue(api: ClusterApi, name: string, options: AlterOptions): Promise<void> {
  const json = objectOf(new Map(options.set.map(([setting, text]) => [setting, valueOf(setting, text)])));
  const queue = await api.json<QueueDetail>("PATCH", `/queues/${pathSegment(name, "group")}`, { json });
  await print(options, queue.settings, table([["SETTING", "VALUE"], ...settingRows(queue)]));
}

function valueOf(setting: string, text: string): string | number | boolean | null {
  if (setting === "dead_letter_topic") return text === "null" ? null : text;
  if (text === "true" || text === "false") return text === "true";
  return /^-?\d+$/.test(text) ? Number(text) : text;
}
