/** The preview of `vitrine recover`: what the rebuild gives up. No I/O. */
import { counted } from "@vitrine/core";
import type { PartitionLoss } from "@vitrine/metadata";
import type { Rebuild } from "./plans.ts";

const LISTED_MAX = 20;

const CONSEQUENCES = new Map([
  ["__consumer_offsets", "Groups and queues may deliver records again, or lose their offsets."],
  ["__transaction_state", "Transactions may be incomplete or hang, and a fenced producer may be accepted again."],
  ["_schemas", "The ids of lost schemas may be assigned to other schemas; import the lost ones first."],
]);

/** `damage` has the findings of the checksum verification. */
export function recoveryReport({ source, losses, awaited, steps }: Rebuild, damage: string[], silentVoters: number[]) {
  const { image } = source.metadata;
  const ofKind = (wanted: PartitionLoss["kind"]) =>
    losses.flatMap(({ kind, ...partition }) => (kind === wanted ? [partition] : []));
  const json = {
    node: source.id,
    metadata_offset: image.offset,
    last_change_ms: source.lastChangeMs,
    partitions: image.topicsById.values().reduce((sum, { partitions }) => sum + partitions.size, 0),
    without_replica: ofKind("no-replica"),
    out_of_sync: ofKind("out-of-sync"),
    on_other_brokers: awaited.map(({ topic, partition, brokers }) => ({ topic, partition, brokers })),
    damage,
    set_aside: steps.flatMap((step) => (step.type === "set-aside" ? [{ from: step.dir, to: step.to }] : [])),
  };
  const time = source.lastChangeMs === null ? "" : ` (${new Date(source.lastChangeMs).toISOString()})`;
  const inSync = json.partitions - losses.length - awaited.filter(({ isInSync }) => !isInSync).length;
  const lines = [
    `The metadata of node ${source.id} ends at offset ${image.offset}${time}.`,
    `At that point, ${inSync} of ${counted(json.partitions, "partition")} had an in-sync replica here.`,
    ...section(
      "These voters did not respond, and are presumed lost. If they are only stopped and have current data, start " +
        "them instead: no rebuild is needed. After a rebuild, one that starts with its directory keeps its logs:",
      silentVoters.map((id) => `Node ${id}`),
    ),
    ...[...new Set(awaited.flatMap(({ brokers }) => brokers))].flatMap((id) =>
      section(
        `Broker ${id} has replicas of these partitions. They wait for it, and the most complete replica leads. Start ` +
          "it with its log directory, or with an empty one if that is lost:",
        byTopic(awaited.filter(({ brokers }) => brokers.includes(id))),
      ),
    ),
    ...section(
      'Lost, because no replica is here (status reports "Possibly lost", because their end offsets are unknown). ' +
        "These partitions restart empty, at offset 0:",
      byTopic(json.without_replica),
    ),
    ...section("Recent records may be lost, because the replica here was out of sync:", byTopic(json.out_of_sync)),
    ...section("Damaged:", damage),
    ...section("May also be lost:", [
      "If the cluster ran on without this node: all later records, and changes to topics, users, passwords and ACLs.",
      "The last records that were produced with acks=0 or acks=1.",
      ...[...CONSEQUENCES].flatMap(([name, text]) => (losses.some(({ topic }) => topic === name) ? [text] : [])),
    ]),
    ...section(
      "Renamed, because they belong to another history. Their records are no longer served:",
      json.set_aside.map(({ from, to }) => `${from} -> ${to}`),
    ),
  ];
  return { json, text: `${lines.join("\n")}\n\n` };
}

function byTopic(partitions: readonly Omit<PartitionLoss, "kind">[]): string[] {
  return [...Map.groupBy(partitions, ({ topic }) => topic)].map(
    ([topic, rows]) => `${topic}: ${limited(rows.map(({ partition }) => String(partition))).join(", ")}`,
  );
}

function section(title: string, items: readonly string[]): string[] {
  return items.length === 0 ? [] : ["", title, ...limited(items).map((item) => `  ${item}`)];
}

function limited(items: readonly string[]): readonly string[] {
  const more = items.length - LISTED_MAX;
  return more > 0 ? [...items.slice(0, LISTED_MAX), `and ${more} more (--json lists all)`] : items;
}
