/** `vitrine groups describe` for a share group, which has job counts instead of committed offsets. */
import type { GroupDetail, QueueDetail } from "@vitrine/api";
import { type ClusterApi, pathSegment } from "@vitrine/app-server/cluster-api";
import { table } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print } from "./run-command.ts";

const COUNTS = ["lag", "waiting", "in_flight", "delayed", "accepted", "failed", "lost"] as const;
const HEADINGS = COUNTS.map((count) => count.toUpperCase().replace("_", "-"));

export function settingRows({ settings }: QueueDetail): string[][] {
  return Object.entries(settings).map(([name, value]) => [name, String(value)]);
}

export async function describeQueue(api: ClusterApi, group: GroupDetail, options: CommonOptions): Promise<void> {
  const queue = await api.json<QueueDetail>("GET", `/queues/${pathSegment(group.group, "group")}`);
  const sections = [
    [
      ["GROUP", group.group],
      ["STATE", queue.paused ? `${group.state} (paused)` : group.state],
      ["TYPE", group.type],
      ["COORDINATOR", group.coordinator],
      ["TOTAL-LAG", queue.lag],
      ["OLDEST-WAITING", queue.oldest_age_ms === null ? null : `${Math.round(queue.oldest_age_ms / 1_000)}s`],
      ["DEAD", queue.dead],
      ["FAILED-ATTEMPTS", queue.failed_attempts ?? null],
      ...(queue.last_error ? [["LAST-ERROR", queue.last_error.reason]] : []),
      ...(queue.dead_letter_error === undefined ? [] : [["DEAD-LETTER-ERROR", queue.dead_letter_error]]),
    ],
    [
      ["TOPIC", "PARTITION", "START-OFFSET", ...HEADINGS],
      ...queue.partitions.map((row) => [
        row.topic,
        row.partition,
        row.start_offset,
        ...COUNTS.map((count) => row[count]),
      ]),
    ],
    [["SETTING", "VALUE"], ...settingRows(queue)],
    [["CONSUMER-ID", "CLIENT-ID", "HOST"], ...queue.members.map((row) => [row.member_id, row.client_id, row.host])],
  ];
  const text = sections.filter((rows) => rows.length > 1).map(table);
  await print(options, { ...queue, ...group }, text.join("\n\n"));
}
