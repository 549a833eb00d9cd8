/** The tables of `kafka-consumer-groups --describe`. */
import { compareText, partitionKey, type TopicPartition } from "@vitrine/core";
import { type Admin, type GroupDescription, LATEST } from "@vitrine/kafka-client";
import { type Column, NAME_WIDTH, tableLines } from "./columns.ts";
import type { ToolContext } from "./tool.ts";

const OFFSETS_TIMEOUT_MS = 10_000;

interface OffsetRow extends TopicPartition {
  readonly offset?: number;
  readonly member?: GroupDescription["members"][number];
}

export async function describeGroup({ args, warn }: ToolContext, admin: Admin, id: string): Promise<string[]> {
  const view = args.atMostOne("offsets", "members", "state");
  const group = await admin.describeGroup(id);
  if (group.state === "Empty") warn(`Consumer group '${id}' has no active members.`);
  else if (group.state !== "Stable") warn(`Warning: Consumer group '${id}' is rebalancing.`);
  if (view === "members") return ["", ...membersTable(group)];
  if (view === "state") return ["", ...stateTable(admin, group)];
  const lines = await offsetsTable(admin, group);
  return lines.length > 1 ? ["", ...lines] : [];
}

async function offsetsTable(admin: Admin, { group, members }: GroupDescription): Promise<string[]> {
  const committed = await admin.fetchOffsets(group);
  const rows = new Map<string, OffsetRow>(committed.map((row) => [partitionKey(row.topic, row.partition), row]));
  for (const member of members)
    for (const [topic, partitions] of Object.entries(member.assigned))
      for (const partition of partitions) {
        const key = partitionKey(topic, partition);
        rows.set(key, { ...rows.get(key), topic, partition, member });
      }
  const sorted = [...rows.values()].toSorted((a, b) => compareText(a.topic, b.topic) || a.partition - b.partition);
  const byTopic = Map.groupBy(sorted, ({ topic }) => topic);
  await admin.engine.loadTopics([...byTopic.keys()]);
  const cells = [];
  for (const [name, ofTopic] of byTopic) {
    const topic = admin.engine.topic(name);
    const partitions = ofTopic.map(({ partition }) => partition);
    const query = { partitions, timestamp: LATEST, isolation: "uncommitted", timeoutMs: OFFSETS_TIMEOUT_MS } as const;
    const ends = topic && (await admin.listOffsets(topic, query));
    for (const { partition, offset, member } of ofTopic) {
      const listed = ends?.get(partition);
      const end = listed?.error === "NONE" ? listed.offset : null;
      const lag = end === null || offset === undefined ? null : end - offset;
      cells.push([group, name, partition, offset, end, lag, member?.memberId, member?.host, member?.clientId]);
    }
  }
  return tableLines(
    [
      ["GROUP", NAME_WIDTH],
      ["TOPIC", NAME_WIDTH],
      ["PARTITION", 10],
      ["CURRENT-OFFSET", 15],
      ["LOG-END-OFFSET", 15],
      ["LAG", 15],
      ["CONSUMER-ID", NAME_WIDTH],
      ["HOST", NAME_WIDTH],
      ["CLIENT-ID", 0],
    ],
    cells,
  );
}

function membersTable({ group, members }: GroupDescription): string[] {
  const hasStatic = members.some(({ instanceId }) => instanceId !== null);
  const instance: Column[] = hasStatic ? [["GROUP-INSTANCE-ID", { min: 17 }]] : [];
  return tableLines(
    [
      ["GROUP", NAME_WIDTH],
      ["CONSUMER-ID", NAME_WIDTH],
      ...instance,
      ["HOST", NAME_WIDTH],
      ["CLIENT-ID", NAME_WIDTH],
      ["#PARTITIONS", 16],
    ],
    members.map(({ memberId, instanceId, host, clientId, assigned }) => {
      const count = Object.values(assigned).flat().length;
      return [group, memberId, ...(hasStatic ? [instanceId ?? ""] : []), host, clientId, count];
    }),
  );
}

function stateTable({ engine }: Admin, { group, coordinator, protocol, state, members }: GroupDescription): string[] {
  const { host = "-", kafkaPort = "-" } = engine.broker(coordinator) ?? {};
  return tableLines(
    [
      ["GROUP", NAME_WIDTH],
      ["COORDINATOR (ID)", { min: 25 }],
      ["ASSIGNMENT-STRATEGY", 20],
      ["STATE", 20],
      ["#MEMBERS", 0],
    ],
    [[group, `${host}:${kafkaPort}  (${coordinator})`, protocol, state, members.length]],
  );
}
