/**
 * Directories that return older, swapped or unreadable (S87 to S89). Unlike with other damage, a node cannot tell that
 * its directory is old. One such fault at a time must be survived, so no other is injected until the cluster recovers.
 */
import { Offset } from "@vitrine/core";
import { METADATA_LOG, type StoredLog, withoutRange, withRange } from "@vitrine/storage/log";
import type { SimNode } from "../cluster/sim-node.ts";
import type { DiskContents } from "../cluster/sim-disk.ts";
import type { DamagePorts } from "./damaged-files.ts";

export type ReturningDiskKind =
  | "rollback"
  | "rollback-in-full-restart"
  | "swap"
  | "swap-in-full-restart"
  | "read-errors"
  | "read-errors-at-start";

/** Within the election timeout, for which the first voters to start wait for the others (R67). */
const START_SPREAD_MS = 250;
const POLL_MS = 50;

export class ReturningDisks {
  /** The faults that were injected in this run. */
  count = 0;
  readonly #ports: DamagePorts;
  #isRecovering = false;

  constructor(ports: DamagePorts) {
    this.#ports = ports;
  }

  get isRecovering(): boolean {
    this.#isRecovering &&= !this.#ports.world.isFullyReplicated();
    return this.#isRecovering;
  }

  inject(kind: ReturningDiskKind): void {
    const { world, rng } = this.#ports;
    const node = rng.pick(rng.percent(80) ? world.cluster.brokers : world.cluster.nodes);
    const isFullRestart = kind.endsWith("-in-full-restart");
    const isReplicated = () => world.isFullyReplicated();
    if (kind === "read-errors") return this.#when(0, isReplicated, () => this.#failReads());
    if (kind === "read-errors-at-start") return this.#when(0, isReplicated, () => this.#failReadsAtStart());
    if (kind === "swap" || kind === "swap-in-full-restart")
      return this.#when(0, isReplicated, () => this.#swap(isFullRestart));
    const copy = node.options.disk.copyContents();
    // Other faults continue until the rollback, so the copy can be from an earlier process or a deposed leader.
    const isSurvivable = isFullRestart ? () => this.#hasOtherCopies(node) : isReplicated;
    this.#when(rng.between(5, 1_500), isSurvivable, () => this.#rollBack(node, copy, isFullRestart));
  }

  #when(afterMs: number, isPossible: () => boolean, run: () => void): void {
    const { time, isHealed } = this.#ports;
    time.after(afterMs, () => {
      if (isHealed()) return;
      if (this.isRecovering || !this.#isSettled() || !isPossible()) return this.#when(POLL_MS, isPossible, run);
      this.#isRecovering = true;
      this.count++;
      run();
    });
  }

  /** Whether no metadata change is in progress, so that the newest image shows who holds the only copies. */
  #isSettled(): boolean {
    const { cluster, newest } = this.#ports.world;
    return cluster.controller()?.store?.logs.get(METADATA_LOG)?.logEndOffset === newest?.offset;
  }

  /** Other nodes may be down or lagging. */
  #hasOtherCopies({ id, broker, options }: SimNode): boolean {
    const { world } = this.#ports;
    if (options.roles.broker && broker?.brokerEpoch !== world.newest?.brokers.get(id)?.epoch) return false;
    return [...world.partitions()].every(({ partition: { isr, elr } }) => [...isr, ...elr].some((it) => it !== id));
  }

  #rollBack(node: SimNode, copy: DiskContents, isFullRestart: boolean): void {
    const { world, trace } = this.#ports;
    // A swap since the copy was made has given this node another directory.
    const contents = { ...copy, directoryId: node.options.disk.directoryId };
    this.#restart(isFullRestart ? world.cluster.nodes : [node]);
    node.options.disk.replaceContents(contents);
    world.returnedStale(node.id);
    trace(`the directory of ${node.id} is rolled back`);
  }

  /** On disk, the recorded identity rejects this. A directory of an earlier release has none yet. */
  #swap(isFullRestart: boolean): void {
    const { world, rng, trace } = this.#ports;
    const first = rng.pick(world.cluster.brokers);
    const pair = [first, rng.pick(world.cluster.brokers.filter((node) => node !== first))];
    this.#restart(isFullRestart ? world.cluster.nodes : pair);
    const contents = pair.map(({ options }) => options.disk.copyContents());
    for (const node of pair) {
      node.options.disk.replaceContents(contents.pop()!);
      world.returnedStale(node.id);
      world.swapped.add(node.id);
    }
    trace(`the directories of ${pair.map(({ id }) => id).join(" and ")} are swapped`);
  }

  #failReads(): void {
    const { world, time, rng, trace } = this.#ports;
    trace("reads fail on every broker");
    const logs = world.cluster.brokers.flatMap(({ options }) =>
      [...world.partitions()].flatMap(({ key }) => options.disk.logs.get(key) ?? []),
    );
    const rangeOf = (log: StoredLog) => ({ from: Offset(0), upTo: log.highWatermark });
    for (const log of logs) if (log.highWatermark > 0) log.damaged = withRange(log.damaged, rangeOf(log));
    for (const { options } of world.cluster.brokers) options.disk.scrub();
    time.after(rng.between(20, 800), () => {
      for (const log of logs) log.damaged = withoutRange(log.damaged, rangeOf(log));
    });
  }

  #failReadsAtStart(): void {
    const { world, time, rng, trace } = this.#ports;
    const setFailing = (isFailing: boolean) => {
      trace(isFailing ? "every broker starts without its data files" : "the data files can be read again");
      this.#restart(world.cluster.nodes);
      for (const { options } of world.cluster.brokers) options.disk.failsReadsAtStart = isFailing;
    };
    setFailing(true);
    time.after(rng.between(300, 2_000), () => setFailing(false));
  }

  /** Stops the nodes at one instant. They start at different times, and reach each other. */
  #restart(nodes: readonly SimNode[]): void {
    const { world, time, rng, crash, trace } = this.#ports;
    world.cluster.net.healAll();
    for (const node of nodes) {
      const downMs = rng.between(20, 20 + START_SPREAD_MS);
      if (node.isUp) crash(node, downMs);
      else
        time.after(downMs, () => {
          if (node.isUp) return;
          trace(`${node.id} starts`);
          node.start();
        });
    }
  }
}
