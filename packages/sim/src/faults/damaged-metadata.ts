/** A metadata file that goes missing, is rolled back or has a corrupt batch (S85, S86). */
import type { Broker } from "@vitrine/broker";
import { invariant, Offset } from "@vitrine/core";
import { METADATA_LOG, withRange } from "@vitrine/storage/log";
import type { World } from "../checkers/world.ts";
import { Cluster } from "../cluster/cluster.ts";
import { VirtualTime } from "../cluster/scheduler.ts";
import type { MetadataFile } from "../cluster/sim-disk.ts";
import type { SimNode } from "../cluster/sim-node.ts";
import type { DamagePorts } from "./damaged-files.ts";

export type MetadataDamageKind = "metadata-missing" | "metadata-stale" | "metadata-corrupt";

const NO_FILE: MetadataFile = { log: undefined, quorumState: null, snapshot: null };
const START_MS_MAX = 20_000;

export function damageMetadata(kind: MetadataDamageKind, node: SimNode, ports: DamagePorts): void {
  if (kind === "metadata-corrupt") return corrupt(node, ports);
  if (kind === "metadata-missing") {
    startAloneWithoutMetadata(node, ports);
    return replaceFile(node, NO_FILE, ports);
  }
  const copy = node.options.disk.copyMetadata();
  ports.time.after(ports.rng.between(20, 1_500), () => {
    if (!ports.isHealed()) replaceFile(node, copy, ports);
  });
}

/** Whether another voter's disk is intact and has everything that this node's disk could have contributed. */
function hasGoodCopy(node: SimNode, { cluster }: World): boolean {
  const own = node.options.disk.copyMetadata();
  return cluster.nodes.some((other) => {
    const { disk, roles } = other.options;
    if (other === node || !roles.controller || disk.losses.has("metadata")) return false;
    const { log, quorumState } = disk.copyMetadata();
    if (!log || log.damaged.length > 0) return false;
    const knowsEpoch = (quorumState?.leaderEpoch ?? 0) >= (own.quorumState?.leaderEpoch ?? 0);
    const epochsAhead = (log.epochs.at(-1)?.epoch ?? 0) - (own.log?.epochs.at(-1)?.epoch ?? 0);
    return knowsEpoch && (epochsAhead || log.logEndOffset - (own.log?.logEndOffset ?? 0)) >= 0;
  });
}

function replaceFile(node: SimNode, file: MetadataFile, ports: DamagePorts): void {
  const { world, rng, crash, trace } = ports;
  crash(node, rng.between(20, 400));
  if (!hasGoodCopy(node, world)) return;
  node.options.disk.replaceMetadata(file);
  trace(`the metadata of ${node.id} is rolled back to ${file.log?.logEndOffset ?? "nothing"}`);
  scrubLater(node, ports);
}

function corrupt(node: SimNode, ports: DamagePorts): void {
  const log = node.options.disk.logs.get(METADATA_LOG);
  const committed = log?.batches.filter(({ meta }) => meta.lastOffset < log.highWatermark) ?? [];
  if (!log || committed.length === 0 || !hasGoodCopy(node, ports.world)) return;
  const { baseOffset, lastOffset } = ports.rng.pick(committed).meta;
  log.damaged = withRange(log.damaged, { from: baseOffset, upTo: Offset(lastOffset + 1) });
  ports.trace(`${node.id} cannot read offset ${baseOffset} of the metadata log`);
  scrubLater(node, ports);
}

function scrubLater(node: SimNode, ports: DamagePorts): void {
  const { disk } = node.options;
  if (!disk.logs.get(METADATA_LOG)?.damaged.length) return;
  ports.time.after(ports.rng.between(100, 1_500), () => {
    disk.scrub();
    scrubLater(node, ports);
  });
}

/** Runs a sole broker on a copy of the node's partitions. It starts a new history, so it needs its own cluster. */
function startAloneWithoutMetadata(node: SimNode, { world, rng }: DamagePorts): void {
  const time = new VirtualTime();
  const { options } = world.cluster;
  const hooks = { onTurn() {}, onFatal() {}, trace() {} };
  const shape = { brokers: 1, controllers: 0, minInsyncReplicas: 1, disk: { ...options.disk, failPercent: 0 } };
  const sole = new Cluster({ ...options, ...shape, ...hooks }, time, rng.stream("sole broker")).nodes[0]!;
  const logs = [...node.options.disk.logs].filter(([key]) => key !== METADATA_LOG);
  for (const [key, log] of logs) sole.options.disk.logs.set(key, { ...log });
  sole.start();
  const broker = sole.broker!;
  if (options.bugs.has("unknown-logs-are-deleted")) plantStrayDeletion(sole, broker);
  time.runUntil(START_MS_MAX, () => broker.isReady);
  const deleted = logs.filter(([key]) => !sole.store!.logs.has(key)).map(([key]) => world.nameOf(key));
  invariant(deleted.length === 0, `S86 a sole broker without metadata deleted ${deleted.join(", ")}`);
  invariant(broker.safeguards().strayLogs === logs.length, "S86 a sole broker does not report its stray logs");
}

function plantStrayDeletion({ store }: SimNode, broker: Broker): void {
  broker.onDelta(({ after }) => {
    if (!after.brokers.has(broker.config.nodeId)) return;
    for (const [key, { descriptor }] of store!.logs)
      if (key !== METADATA_LOG && !after.topicsById.has(descriptor.topicId)) store!.remove(key);
  });
}
