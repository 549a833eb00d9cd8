/** `kafka-consumer-groups --reset-offsets` and `--delete-offsets`. */
import { ProblemError } from "@vitrine/api";
import { objectOf } from "@vitrine/core";
import { type Admin, fail, findTopic, noPartition } from "@vitrine/kafka-client";
import { resetOffsets, type ResetTarget } from "@vitrine/operations";
import { CommandError } from "@vitrine/app-server/command-error";
import { parseIsoTime } from "@vitrine/app-server/iso-time";
import { type Arguments, parseInteger } from "./arguments.ts";
import { NAME_WIDTH, tableLines } from "./columns.ts";
import type { ToolContext } from "./tool.ts";
import { allTopics } from "./topic-selection.ts";

export const RESET_OPTIONS = [
  "all-topics",
  "to-earliest",
  "to-latest",
  "to-offset OFFSET",
  "shift-by COUNT",
  "to-datetime YYYY-MM-DDTHH:mm:SS.sss",
  "by-duration PnDTnHnMnS",
  "dry-run",
  "execute",
];

const DURATION = /^P(?!$)(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i;
const DURATION_UNITS_MS = [86_400_000, 3_600_000, 60_000, 1_000];

export async function resetGroupOffsets({ args, warn }: ToolContext, admin: Admin, group: string): Promise<string[]> {
  const target = targetOf(args);
  const isAll = args.exactlyOne("topic", "all-topics") === "all-topics";
  const mode = args.atMostOne("dry-run", "execute");
  if (mode === undefined) warn("WARN: No offsets are changed without --execute.");
  const table = (rows: (string | number)[][]) => [
    "",
    ...tableLines(
      [
        ["GROUP", NAME_WIDTH],
        ["TOPIC", NAME_WIDTH],
        ["PARTITION", 10],
        ["NEW-OFFSET", 0],
      ],
      rows,
    ),
  ];
  const found = await admin.findGroup(group);
  if (found !== null && found.members.length > 0) {
    const reason = `the group '${group}' is inactive, but the current state is ${found.state}`;
    return ["", `Error: Assignments can only be reset if ${reason}.`, ...table([])];
  }
  const selected = isAll ? await committedPartitions(admin, group) : [...(await selectedPartitions(args, admin))];
  const scope = isAll && selected.length === 0 ? {} : { partitions: objectOf(selected) };
  const reset = (dryRun: boolean) =>
    resetOffsets(admin, group, scope, { target, dryRun, precondition: null }).catch((error: unknown) => {
      throw error instanceof ProblemError ? new CommandError(error.message) : error;
    });
  const unset = target.to === "shift" && (await reset(true)).partitions.find(({ before }) => before === null);
  if (unset) throw new CommandError(`Cannot shift ${unset.topic}-${unset.partition}: it has no committed offset.`);
  const { partitions } = await reset(mode !== "execute");
  for (const { topic, partition, after, clamped } of partitions)
    if (clamped) warn(`WARN: The requested offset of ${topic}-${partition} is outside the log; using ${after}.`);
  return table(partitions.map(({ topic, partition, after }) => [group, topic, partition, after]));
}

export async function deleteGroupOffsets({ args }: ToolContext, admin: Admin, group: string): Promise<string[]> {
  if (!args.has("topic") || !args.has("group")) throw new CommandError("--delete-offsets needs --group and --topic.");
  const selected = await selectedPartitions(args, admin);
  await admin.deleteOffsets(group, objectOf(selected));
  const rows = [...selected].flatMap(([topic, partitions]) => partitions.map((at) => [topic, at, "Successful"]));
  const table = tableLines(
    [
      ["TOPIC", NAME_WIDTH],
      ["PARTITION", 10],
      ["STATUS", 15],
    ],
    rows,
  );
  return [`Request succeeded for deleting offsets from group ${group}.`, "", ...table];
}

/** Resolves each `--topic orders` or `--topic orders:0,1`. */
async function selectedPartitions(args: Arguments, { engine }: Admin): Promise<Map<string, number[]>> {
  const selected = new Map<string, number[]>();
  for (const text of args.all("topic")) {
    const [name = "", list] = text.split(/:(.*)/);
    const topic = await findTopic(engine, name);
    const partitions = list?.split(",").map((one) => parseInteger("A partition", one, 0)) ?? [
      ...topic.partitions.keys(),
    ];
    for (const partition of partitions) if (partition >= topic.partitions.length) fail(noPartition(topic, partition));
    selected.set(name, [...new Set([...(selected.get(name) ?? []), ...partitions])]);
  }
  return selected;
}

function targetOf(args: Arguments): ResetTarget {
  const option = args.exactlyOne("to-earliest", "to-latest", "to-offset", "shift-by", "to-datetime", "by-duration");
  const text = args.required(option);
  const integer = () => parseInteger(`--${option}`, text, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
  switch (option) {
    case "to-earliest":
      return { to: "earliest" };
    case "to-latest":
      return { to: "latest" };
    case "to-offset":
      return { to: "offset", offset: integer() };
    case "shift-by":
      return { to: "shift", by: integer() };
    case "to-datetime": {
      // Kafka reads a time without a zone as UTC.
      const timestampMs = text.includes("T") ? parseIsoTime(/T.*[Z+-]/.test(text) ? text : `${text}Z`) : null;
      if (timestampMs !== null) return { to: "time", timestampMs };
      throw new CommandError(`--to-datetime must be a time such as 2026-01-31T12:00:00.000, not '${text}'.`);
    }
    case "by-duration": {
      const parts = DURATION.exec(text);
      if (parts === null) throw new CommandError(`--by-duration must be a duration such as PT15M, not '${text}'.`);
      const agoMs = DURATION_UNITS_MS.reduce((sum, unitMs, at) => sum + unitMs * Number(parts[at + 1] ?? 0), 0);
      return { to: "time", timestampMs: Math.max(0, Math.round(Date.now() - agoMs)) };
    }
  }
}

/** Kafka's `--all-topics` leaves out the partitions without a commit, unlike a reset of the HTTP API. */
async function committedPartitions(admin: Admin, group: string): Promise<[topic: string, partitions: number[]][]> {
  await allTopics(admin);
  const committed = await admin.fetchOffsets(group);
  const existing = committed.filter(({ topic, partition }) => admin.engine.topic(topic)?.partitions[partition]);
  const byTopic = Map.groupBy(existing, ({ topic }) => topic);
  return Array.from(byTopic, ([topic, rows]) => [topic, rows.map(({ partition }) => partition)]);
}
