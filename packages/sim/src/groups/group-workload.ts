/**
 * Consumer groups whose members join, leave and crash while their topic gains partitions. Groups use the classic
 * protocol, the consumer protocol, or both with upgrades and downgrades. A partition must always have at most one
 * owner, and its commits must continue from the previous one (S60 to S64).
 */
import { invariant } from "@vitrine/core";
import { ApiKey, newConsumerGroupDescribeRequest, type ConsumerGroupDescribeResponse } from "@vitrine/protocol";
import { countDown, ensureTopic } from "../clients/client-calls.ts";
import {
  commitOutcome,
  committedOutcome,
  coordinatorOutcome,
  createTopic,
  findCoordinator,
} from "../clients/client-requests.ts";
import { ClientLife } from "./client-member.ts";
import { ConsumerLife } from "./consumer-member.ts";
import {
  commitAsMember,
  createPartitions,
  fetchAsMember,
  memberRequest,
  type MemberIdentity,
} from "./group-requests.ts";
import type { MemberLife } from "./simulated-member.ts";
import { CommittedNumbers, REQUEST_TIMEOUT_MS, type GroupPorts } from "./member-work.ts";
import { officeOf } from "./current-coordinator.ts";

export interface SharerPorts extends GroupPorts {
  readonly replicationFactor: number;
}

const TOPIC = "shared";
const PARTITIONS_MAX = 7;
const MEMBERS = 3;
/** So long the sessions and rebalances of those who died may last; until then a group cannot be at rest. */
const REST_MS = 3_000;
/** How long a healed cluster may take until every partition belongs to somebody: a lost JoinGroup is waited for. */
const SETTLE_MS = 15_000;

type Speech = "classic" | "consumer" | "both";

export class Sharers {
  readonly #ports: SharerPorts;
  readonly #groups: readonly SharingGroup[];

  constructor(ports: SharerPorts, count: number) {
    this.#ports = ports;
    const { chance } = ports;
    this.#groups = Array.from(
      { length: count },
      (_, at) => new SharingGroup(ports, `s${at}`, chance.pick(["classic", "consumer", "both", "both"] as const)),
    );
  }

  /** Numbers that members committed, and were told so. */
  get commits(): number {
    return this.#groups.reduce((sum, { numbers }) => sum + numbers.count, 0);
  }

  start(): void {
    if (this.#groups.length === 0) return;
    ensureTopic(this.#ports, createTopic(TOPIC, 3, this.#ports.replicationFactor), () => {
      for (const group of this.#groups) group.start();
      this.#grow();
    });
  }

  #grow(): void {
    const { cluster, chance, time, world } = this.#ports;
    time.after(chance.between(300, 2_000), () => {
      const count = partitionCount(world) + 1;
      if (!this.#ports.isActive() || count > PARTITIONS_MAX) return;
      cluster.call(chance.pick(cluster.brokers).id, createPartitions(TOPIC, count), 1_500, () => this.#grow());
    });
  }

  /** Nobody comes or goes any more, and each group finds its rest. */
  settle(): void {
    for (const group of this.#groups) group.settle();
  }

  get isSettling(): boolean {
    return this.#groups.some((group) => group.isSettling);
  }

  /** Compares what is committed with what members were told. */
  readBack(onDone: () => void): void {
    if (this.#groups.length === 0) return onDone();
    const through = countDown(this.#groups.length, onDone);
    for (const group of this.#groups) group.readBack(through);
  }
}

function partitionCount(world: GroupPorts["world"]): number {
  return world.newest?.topicsByName.get(TOPIC)?.partitions.size ?? 0;
}

class SharingGroup {
  readonly numbers: CommittedNumbers;
  readonly #ports: GroupPorts;
  readonly #groupId: string;
  readonly #speech: Speech;
  readonly #assignor: "range" | "cooperative-sticky";
  readonly #lives = new Map<number, MemberLife>();
  /** Who died with a partition, until somebody else has it. */
  readonly #dead = new Map<number, MemberIdentity>();
  isSettling = false;

  constructor(ports: GroupPorts, groupId: string, speech: Speech) {
    this.#ports = ports;
    this.#groupId = groupId;
    this.#speech = speech;
    this.#assignor = ports.chance.pick(["range", "cooperative-sticky"] as const);
    this.numbers = new CommittedNumbers(groupId);
  }

  start(): void {
    for (let seat = 0; seat < MEMBERS; seat++) this.#live(seat);
    this.#watch();
  }

  /** One member after the other has this seat; some always under the same name. */
  #live(seat: number): void {
    const { time, chance } = this.#ports;
    const options = {
      groupId: this.#groupId,
      topic: TOPIC,
      instanceId: seat === 0 ? `${this.#groupId}-static` : null,
      numbers: this.numbers,
      onAdded: (partitions: readonly number[]) => this.#onAdded(partitions),
    };
    const isClassic = this.#speech === "classic" || (this.#speech === "both" && chance.percent(50));
    const groupProtocol = isClassic ? "classic" : "consumer";
    // `ConsumerLife` is independent of our client, and also checks the errors that it receives (S62).
    const life =
      isClassic || chance.percent(50)
        ? new ClientLife(this.#ports, options, { groupProtocol, assignors: [this.#assignor] })
        : new ConsumerLife(this.#ports, options);
    this.#lives.set(seat, life);
    time.after(chance.between(300, 3_000), () => {
      // Those who are there at the end stay.
      if (!this.#ports.isActive()) return;
      const pauseMs = chance.between(10, 400);
      const next = () => void time.after(pauseMs, () => this.#live(seat));
      if (chance.percent(50)) return life.leave(next);
      this.#kill(life);
      next();
    });
  }

  #kill(life: MemberLife): void {
    const { identity } = life;
    if (identity) for (const partition of life.work.partitions) this.#dead.set(partition, identity);
    life.crash();
  }

  /** S62: whoever had the partition and died is not heard any more. */
  #onAdded(partitions: readonly number[]): void {
    for (const partition of partitions) {
      const identity = this.#dead.get(partition);
      this.#dead.delete(partition);
      if (identity) this.#haunt(identity, partition);
    }
  }

  #haunt(identity: MemberIdentity, partition: number): void {
    const { cluster, chance } = this.#ports;
    const request = commitAsMember(this.#groupId, identity, { topic: TOPIC, partition }, 0);
    cluster.call(chance.pick(cluster.brokers).id, request, REQUEST_TIMEOUT_MS, (result) => {
      if (result.ok && commitOutcome(result.body) === "NONE")
        this.#ports.broken(
          new Error(
            `S62 ${this.#groupId}: a commit from dead member ${identity.memberId} was accepted for partition ${partition}, ` +
              "which another member owns",
          ),
        );
    });
  }

  /** S61: asks now and then who has what. */
  #watch(): void {
    const { cluster, time, chance } = this.#ports;
    const request = memberRequest(
      ApiKey.ConsumerGroupDescribe,
      1,
      newConsumerGroupDescribeRequest({ groupIds: [this.#groupId] }),
    );
    cluster.call(chance.pick(cluster.brokers).id, request, REQUEST_TIMEOUT_MS, (result) => {
      const group = result.ok ? (result.body as ConsumerGroupDescribeResponse).groups[0] : undefined;
      const owners = new Map<number, string>();
      for (const { memberId, assignment } of group?.members ?? [])
        for (const partition of assignment.topicPartitions[0]?.partitions ?? []) {
          const other = owners.get(partition);
          if (other !== undefined)
            return this.#ports.broken(
              new Error(`S61 ${this.#groupId}: partition ${partition} belongs to ${other} and to ${memberId}`),
            );
          owners.set(partition, memberId);
        }
      if (this.#ports.isActive()) time.after(chance.between(50, 300), () => this.#watch());
    });
  }

  settle(): void {
    const { time } = this.#ports;
    this.isSettling = this.#lives.size > 0;
    if (this.isSettling) time.after(REST_MS, () => this.#untilShared(time.nowMs + SETTLE_MS));
  }

  readBack(onDone: () => void): void {
    const count = partitionCount(this.#ports.world);
    const through = countDown(count, onDone);
    for (let partition = count - 1; partition >= 0; partition--) this.#check(partition, through);
  }

  /** S63: every partition belongs to one of the members that are there. */
  #untilShared(deadlineMs: number): void {
    const { time, world } = this.#ports;
    const shares = [...this.#lives.values()].map(({ work }) => work.partitions);
    const wanted = Array.from({ length: partitionCount(world) }, (_, partition) => partition).join();
    const isShared =
      shares
        .flat()
        .toSorted((a, b) => a - b)
        .join() === wanted;
    if (isShared) return void (this.isSettling = false);
    if (time.nowMs < deadlineMs) return void time.after(50, () => this.#untilShared(deadlineMs));
    const told = shares.map((partitions) => `[${partitions.join()}]`).join(" ");
    this.#ports.broken(
      new Error(
        `S63 ${this.#groupId}: partitions ${wanted} are not all assigned ${SETTLE_MS} ms after healing: ${told}`,
      ),
    );
  }

  /** S64: what is committed is at least what was acknowledged last. */
  #check(partition: number, onDone: () => void): void {
    const { cluster, time, chance, world } = this.#ports;
    const again = () => void time.after(30, () => this.#check(partition, onDone));
    cluster.call(chance.pick(cluster.brokers).id, findCoordinator(this.#groupId), REQUEST_TIMEOUT_MS, (found) => {
      const coordinator = found.ok ? coordinatorOutcome(found.body) : -1;
      const office = officeOf(world, this.#groupId, coordinator);
      if (office === null) return again();
      const request = fetchAsMember(this.#groupId, null, { topic: TOPIC, partition });
      cluster.call(coordinator, request, REQUEST_TIMEOUT_MS, (result) => {
        const { error, offset } = result.ok ? committedOutcome(result.body) : { error: "timeout", offset: -1 };
        if (error !== "NONE" || officeOf(world, this.#groupId, coordinator) !== office) return again();
        const newest = this.numbers.newest(partition);
        try {
          invariant(
            offset >= newest || (newest === 0 && offset === -1),
            `S64 ${this.#groupId}: ${newest} was committed for partition ${partition}, but the stored offset is ${offset}`,
          );
        } catch (broken) {
          return this.#ports.broken(broken);
        }
        onDone();
      });
    });
  }
}
