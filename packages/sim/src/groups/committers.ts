/**
 * Clients that commit and fetch offsets. Each has its own group and commits increasing offsets, one at a time. An
 * acknowledged offset must never disappear or decrease, even when the coordinator moves (GC43, GC44).
 */
import { invariant } from "@vitrine/core";
import {
  commitOffset,
  commitOutcome,
  committedOffset,
  committedOutcome,
  coordinatorOutcome,
  findCoordinator,
} from "../clients/client-requests.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { GroupPorts } from "./member-work.ts";
import { coordinatorEpochOf } from "./current-coordinator.ts";

/** Longer than the coordinator waits for its records (`offsets.commit.timeout.ms`). */
const REQUEST_TIMEOUT_MS = 1_500;

export interface CommitterPorts extends GroupPorts {
  /** The range of the pause between requests. */
  readonly pauseMs: readonly [number, number];
  /** An existing topic, because commits for unknown topics are rejected. */
  topic(): string | null;
}

export class Committer {
  readonly groupId: string;
  readonly #ports: CommitterPorts;
  /** The last offset that was sent; offsets begin at 1. */
  #sent = 0;
  #acknowledged = 0;
  /** The largest offset that a current coordinator has returned. */
  #seen = 0;
  #coordinator = -1;
  commits = 0;

  constructor(ports: CommitterPorts, groupId: string) {
    this.#ports = ports;
    this.groupId = groupId;
  }

  next(): void {
    const { time, rng, pauseMs } = this.#ports;
    time.after(rng.between(pauseMs[0], pauseMs[1]), () => {
      if (!this.#ports.isActive()) return;
      if (this.#coordinator < 0) this.#lookUp();
      else if (rng.percent(30)) this.#fetchOffset(() => this.next());
      else this.#commit();
    });
  }

  /** Retries until the current coordinator responds, and checks that no acknowledged commit is lost. */
  readBack(onDone: () => void): void {
    const { time, rng, cluster } = this.#ports;
    this.#call(rng.pick(cluster.brokers).id, findCoordinator(this.groupId), (body) => {
      this.#coordinator = body === null ? -1 : coordinatorOutcome(body);
      this.#fetchOffset((isVerified) => {
        if (isVerified) onDone();
        else time.after(50, () => this.readBack(onDone));
      });
    });
  }

  #lookUp(): void {
    const { cluster, rng } = this.#ports;
    this.#call(rng.pick(cluster.brokers).id, findCoordinator(this.groupId), (body) => {
      this.#coordinator = body === null ? -1 : coordinatorOutcome(body);
      this.next();
    });
  }

  #commit(): void {
    const topic = this.#ports.topic();
    if (topic === null) return this.next();
    const offset = ++this.#sent;
    this.#call(this.#coordinator, commitOffset(this.groupId, topic, offset), (body) => {
      const error = body === null ? "timeout" : commitOutcome(body);
      if (error === "NONE") {
        this.#acknowledged = offset;
        this.commits += 1;
      } else this.#coordinator = -1;
      this.next();
    });
  }

  #fetchOffset(onDone: (isVerified: boolean) => void): void {
    const topic = this.#ports.topic();
    const { world } = this.#ports;
    const before = coordinatorEpochOf(world, this.groupId, this.#coordinator);
    const acknowledged = Math.max(this.#acknowledged, this.#seen);
    if (topic === null) return onDone(false);
    this.#call(this.#coordinator, committedOffset(this.groupId, topic, this.#ports.rng.percent(50)), (body) => {
      const after = coordinatorEpochOf(world, this.groupId, this.#coordinator);
      const { error, offset } = body === null ? { error: "timeout", offset: -1 } : committedOutcome(body);
      const isCurrent = before !== null && before === after;
      if (error !== "NONE" || !isCurrent) {
        this.#coordinator = -1;
        return onDone(false);
      }
      try {
        // -1 means that nothing is committed.
        invariant(
          Math.max(offset, 0) >= acknowledged,
          `GC43 ${this.groupId}: the commit of ${acknowledged} was acknowledged, but a later fetch returned ${offset}`,
        );
        invariant(
          offset <= this.#sent,
          `GC44 ${this.groupId} fetched ${offset}, but has only sent offsets up to ${this.#sent}`,
        );
      } catch (violation) {
        return this.#ports.fail(violation);
      }
      this.#seen = Math.max(this.#seen, offset);
      onDone(true);
    });
  }

  #call(nodeId: number, request: Parameters<Cluster["call"]>[1], onBody: (body: unknown) => void): void {
    const { cluster } = this.#ports;
    cluster.call(nodeId, request, REQUEST_TIMEOUT_MS, (result) => onBody(result.ok ? result.body : null));
  }
}
