/** The preview of `vitrine recover`: what the rebuild gives up. No I/O. */
import { counted } from "@vitrine/core";
import type { PartitionLoss } from "@vitrine/metadata";
import type { Rebuild } from "./plans.ts";

const LISTED_MAX = 20;

const CONSEQUENCES = new Map([
  ["__consumer_offsets", "groups and queues may deliver records again, or lose their offsets"],
  ["__transaction_state", "transactions may be incomplete or hang, and a fenced producer may be accepted again"],
  ["_schemas", "the ids of lost schemas may be assigned to other schemas; import the lost ones first"],
]);

/** `damage` has the findings of the checksum verification. Each warning names the condition that it depends on. */
export function recoveryReport(plan: Rebuild, damage: string[], silentVoters: number[]) {
  const { source, losses, awaited, hasAllReplicas, steps } = plan;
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
    ...(inSync === json.partitions && damage.length === 0 ? ["No loss of records is known."] : []),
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
      'Status will report these as "Possibly lost", because no replica here was in sync. They lose nothing if a ' +
        "broker that was in sync when the cluster stopped starts with its log directory:",
      byTopic(awaited.filter(({ isElectionUnclean }) => isElectionUnclean)),
    ),
    ...section(
      'No replica of these partitions is here, so any records that they had are lost. Status will report "Possibly ' +
        'lost", even for one that was empty; check whether your clients wrote to it. They restart empty, at offset 0:',
      byTopic(json.without_replica),
    ),
    ...section(
      "The replica here was not in sync, as happens when its broker stops before the others. These partitions lose " +
        "records only if some were written that it had not copied. Status will list the offset at which each ends; " +
        "compare the last records with what your producers sent:",
      byTopic(json.out_of_sync),
    ),
    ...section(
      "If these internal topics have lost records:",
      [...CONSEQUENCES].flatMap(([name, text]) =>
        losses.some(({ topic }) => topic === name) ? `${name}: ${text}.` : [],
      ),
    ),
    ...section("Damaged:", damage),
    ...section("The directories here cannot show these losses, so status will not list them:", [
      "If the cluster ran on while a surviving node was stopped or cut off, its later records and its changes to " +
        "topics, users, passwords and ACLs may be lost. Check the node or client logs for later activity.",
      // With every replica here, the leader's log is among them.
      ...(hasAllReplicas
        ? []
        : [
            "If producers used acks=0 or acks=1, their last records may have reached only a lost node. Check their " +
              "acks setting; acks=all is not affected.",
          ]),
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
