/** Drains that have stopped, and the replication that drains have lowered (PB85, PB86). */
import { isLowered, replicationFactorOf } from "@vitrine/api";
import { MOVE_RESERVE_BYTES } from "@vitrine/core";
import type { BrokerInfo, TopicInfo } from "@vitrine/kafka-client/engine";
import { type Advice, advice, command, joined } from "./advice.ts";
import { broker } from "./broker-facts.ts";
import { amount, CLUSTER, clusterViewers, type Finding, SUSTAINED_MS, topicViewers } from "./finding.ts";

type Brokers = readonly Pick<BrokerInfo, "id" | "fenced" | "cordoned">[];
type Topics = readonly Pick<TopicInfo, "name" | "partitions">[];
type Disks = readonly { readonly id: number; readonly disk_free: number | null }[];

const BALANCE = command("brokers balance --execute");
const ACCEPT = command("brokers balance --execute --accept-replication");

const cancelDrain = (id: number) => command(`brokers drain ${id} --cancel`);

export function* drainFindings(brokers: Brokers, topics: Topics, disks: Disks): Generator<Finding> {
  const [open, closed] = [brokers.filter((one) => !one.cordoned), brokers.filter((one) => one.cordoned)];
  for (const { id } of closed) {
    const held = topics.flatMap(({ partitions }) => partitions.filter(({ replicas }) => replicas.includes(id)));
    if (held.length === 0 || held.some(({ removing }) => removing?.includes(id))) continue;
    const flag = held.some((one) => replicationFactorOf(one) > open.length) ? " --fewer-replicas" : "";
    yield {
      kind: "drain-stalled",
      resource: broker(id),
      severity: "warning",
      title: `The drain of broker ${id} is unfinished`,
      evidence: ["It is cordoned and still has replicas, but none is moving"],
      nextStep: advice`Undo it with ${cancelDrain(id)}, or finish it with ${command(`brokers drain ${id}${flag}`)}.`,
      audience: clusterViewers,
      pendingMs: SUSTAINED_MS,
    };
  }
  let needed = 0;
  const lowered = topics.filter(({ partitions }) => partitions.some(isLowered));
  const evidence = lowered.map(({ name, partitions }) => {
    const short = partitions.filter(isLowered);
    const intended = short.reduce((max, one) => Math.max(max, one.intendedReplication!), 0);
    needed = Math.max(needed, intended);
    const text = `${name} has ${amount(short.length, "partition")} with fewer than ${intended} replicas`;
    return { text, audience: topicViewers(name) };
  });
  if (needed === 0) return;
  const isFull = (id: number) => (disks.find((one) => one.id === id)?.disk_free ?? Infinity) < MOVE_RESERVE_BYTES;
  const effortOf = ({ id, fenced }: Brokers[number]) => Number(fenced || isFull(id));
  const easiestFirst = [...open, ...closed].toSorted((a, b) => effortOf(a) - effortOf(b));
  const steps: (string | Advice)[] =
    needed > brokers.length ? [`add ${amount(needed - brokers.length, "broker")}`] : [];
  for (const { id, fenced, cordoned } of easiestFirst.slice(0, needed)) {
    if (fenced) steps.push(`start broker ${id}`);
    if (isFull(id)) steps.push(`free disk space on broker ${id}`);
    if (cordoned) steps.push(advice`run ${cancelDrain(id)}`);
  }
  const restore = joined([...steps, advice`run ${BALANCE}`], ", then ");
  yield {
    kind: "replication-lowered",
    resource: CLUSTER,
    severity: "warning",
    title: "Replication was lowered for a drain",
    evidence,
    nextStep: advice`To restore it, ${restore}. To keep fewer replicas instead, run ${ACCEPT}.`,
    audience: (viewer) => viewer.seesCluster || evidence.some(({ audience }) => audience(viewer)),
  };
}
