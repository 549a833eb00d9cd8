/**
 * The workload of a group member: for each assigned partition, it fetches the committed offset and commits the next
 * number. A partition's sole owner never commits a number that was already acknowledged (S60).
 */
import { invariant } from "@vitrine/core";
import type { World } from "../checkers/world.ts";
import { commitOutcome, committedOutcome } from "../clients/client-requests.ts";
import type { CallPorts } from "../clients/client-calls.ts";
import { commitAsMember, fetchAsMember, type MemberIdentity } from "./group-requests.ts";
import { coordinatorEpochOf } from "./current-coordinator.ts";

/** Longer than the coordinator waits for its records (`offsets.commit.timeout.ms`). */
export const REQUEST_TIMEOUT_MS = 1_200;

export interface GroupPorts extends CallPorts {
  readonly world: World;
  isActive(): boolean;
  fail(error: unknown): void;
}

/** Numbers whose commit was acknowledged, by partition of the group's topic. */
export class CommittedNumbers {
  readonly #groupId: string;
  readonly #by = new Map<number, Map<number, string>>();

  constructor(groupId: string) {
    this.#groupId = groupId;
  }

  get count(): number {
    return [...this.#by.values()].reduce((sum, { size }) => sum + size, 0);
  }

  newest(partition: number): number {
    return Math.max(0, ...(this.#by.get(partition)?.keys() ?? []));
  }

  acknowledged(partition: number, number: number, memberId: string): void {
    const numbers = this.#by.getOrInsertComputed(partition, () => new Map());
    const before = numbers.get(number);
    invariant(
      before === undefined,
      `S60 ${this.#groupId}: ${number} was committed for partition ${partition} by ${before}, and again by ${memberId}`,
    );
    numbers.set(number, memberId);
  }
}

export interface MemberWorkOptions {
  readonly groupId: string;
  readonly topic: string;
  readonly numbers: CommittedNumbers;
  /** Null while the member cannot commit. */
  identity(): MemberIdentity | null;
  /** -1: not known. */
  coordinator(): number;
}

export class MemberWork {
  readonly #ports: GroupPorts;
  readonly #options: MemberWorkOptions;
  /** The last committed number of each owned partition; null if it must be fetched. */
  readonly #positions = new Map<number, number | null>();
  #isBusy = false;
  #isStopped = false;
  #whenFree: (() => void)[] = [];

  constructor(ports: GroupPorts, options: MemberWorkOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#next();
  }

  get partitions(): readonly number[] {
    return [...this.#positions.keys()].toSorted((a, b) => a - b);
  }

  /** Sets the assignment. The `added` partitions resume from their committed offsets. */
  assign(partitions: readonly number[], added: readonly number[]): void {
    for (const partition of this.partitions) if (!partitions.includes(partition)) this.#positions.delete(partition);
    for (const partition of partitions)
      if (added.includes(partition) || !this.#positions.has(partition)) this.#positions.set(partition, null);
  }

  /** Stops processing these partitions, and calls back once no request is in flight. */
  revoke(partitions: readonly number[], then: () => void): void {
    for (const partition of partitions) this.#positions.delete(partition);
    if (this.#isBusy) this.#whenFree.push(then);
    else then();
  }

  /** Drops all partitions immediately, because other members may already own them. */
  lose(): void {
    this.#positions.clear();
  }

  end(): void {
    this.#isStopped = true;
    this.#whenFree = [];
  }

  #next(): void {
    const { time, rng } = this.#ports;
    time.after(rng.between(3, 60), () => {
      if (this.#isStopped) return;
      const identity = this.#options.identity();
      const coordinator = this.#options.coordinator();
      if (!this.#ports.isActive() || this.#positions.size === 0 || identity === null || coordinator < 0)
        return this.#next();
      this.#isBusy = true;
      const partition = rng.pick(this.partitions);
      const position = this.#positions.get(partition) ?? null;
      if (position === null) this.#read(identity, coordinator, partition);
      else this.#commit(identity, coordinator, partition, position + 1);
    });
  }

  #done(partition: number, position: number | null): void {
    if (this.#positions.has(partition)) this.#positions.set(partition, position);
    this.#isBusy = false;
    const waiting = this.#whenFree;
    this.#whenFree = [];
    for (const then of waiting) then();
    this.#next();
  }

  #read(identity: MemberIdentity, coordinator: number, partition: number): void {
    const { cluster, world } = this.#ports;
    const { groupId, topic } = this.#options;
    const coordinatorEpoch = coordinatorEpochOf(world, groupId, coordinator);
    const request = fetchAsMember(groupId, identity, { topic, partition });
    cluster.call(coordinator, request, REQUEST_TIMEOUT_MS, (result) => {
      if (this.#isStopped) return;
      const { error, offset } = result.ok ? committedOutcome(result.body) : { error: "timeout", offset: -1 };
      const isRight =
        error === "NONE" &&
        coordinatorEpoch !== null &&
        coordinatorEpoch === coordinatorEpochOf(world, groupId, coordinator);
      this.#done(partition, isRight ? Math.max(offset, 0) : null);
    });
  }

  #commit(identity: MemberIdentity, coordinator: number, partition: number, number: number): void {
    const { groupId, topic, numbers } = this.#options;
    const request = commitAsMember(groupId, identity, { topic, partition }, number);
    this.#ports.cluster.call(coordinator, request, REQUEST_TIMEOUT_MS, (result) => {
      // The member stopped before it saw the response.
      if (this.#isStopped) return;
      const isAcknowledged = result.ok && commitOutcome(result.body) === "NONE";
      try {
        if (isAcknowledged) numbers.acknowledged(partition, number, identity.memberId);
      } catch (error) {
        this.#ports.fail(error);
      }
      // An unacknowledged commit may still have succeeded, so the offset must be fetched again.
      this.#done(partition, isAcknowledged ? number : null);
    });
  }
}
