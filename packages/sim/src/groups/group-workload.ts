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
import { ClientMember } from "./client-member.ts";
import { ConsumerMember } from "./consumer-member.ts";
import {
  commitAsMember,
  createPartitions,
  fetchAsMember,
  memberRequest,
  type MemberIdentity,
} from "./group-requests.ts";
import type { SimulatedMember } from "./simulated-member.ts";
import { CommittedNumbers, REQUEST_TIMEOUT_MS, type GroupPorts } from "./member-work.ts";
import { coordinatorEpochOf } from "./current-coordinator.ts";

export interface GroupWorkloadPorts extends GroupPorts {
  readonly replicationFactor: number;
}

const TOPIC = "shared";
const PARTITIONS_MAX = 7;
const MEMBERS = 3;
/** How long the sessions and rebalances of crashed members may last. A group cannot be stable earlier. */
const SESSION_EXPIRY_MS = 3_000;
/** How long a healed cluster may take to assign every partition. It includes the timeout of a lost JoinGroup. */
const SETTLE_MS = 15_000;

type ProtocolMix = "classic" | "consumer" | "both";

export class GroupWorkload {
  readonly #ports: GroupWorkloadPorts;
  readonly #groups: readonly SimulatedGroup[];

  constructor(ports: GroupWorkloadPorts, count: number) {
    this.#ports = ports;
    const { rng } = ports;
    this.#groups = Array.from(
      { length: count },
      (_, at) => new SimulatedGroup(ports, `s${at}`, rng.pick(["classic", "consumer", "both", "both"] as const)),
    );
  }

  /** The number of acknowledged commits. */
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
    const { cluster, rng, time, world } = this.#ports;
    time.after(rng.between(300, 2_000), () => {
      const count = partitionCount(world) + 1;
      if (!this.#ports.isActive() || count > PARTITIONS_MAX) return;
      cluster.call(rng.pick(cluster.brokers).id, createPartitions(TOPIC, count), 1_500, () => this.#grow());
    });
  }

  /** Waits for each group to stabilize, once members have stopped joining and leaving. */
  settle(): void {
    for (const group of this.#groups) group.settle();
  }

  get isSettling(): boolean {
    return this.#groups.some((group) => group.isSettling);
  }

  /** Compares the stored offsets with the acknowledged commits. */
  readBack(onDone: () => void): void {
    if (this.#groups.length === 0) return onDone();
    const onPartDone = countDown(this.#groups.length, onDone);
    for (const group of this.#groups) group.readBack(onPartDone);
  }
}

function partitionCount(world: GroupPorts["world"]): number {
  return world.newest?.topicsByName.get(TOPIC)?.partitions.size ?? 0;
}

class SimulatedGroup {
  readonly numbers: CommittedNumbers;
  readonly #ports: GroupPorts;
  readonly #groupId: string;
  readonly #protocols: ProtocolMix;
  readonly #assignor: "range" | "cooperative-sticky";
  readonly #members = new Map<number, SimulatedMember>();
  /** The crashed owner of each partition, until the partition is reassigned. */
  readonly #dead = new Map<number, MemberIdentity>();
  isSettling = false;

  constructor(ports: GroupPorts, groupId: string, protocols: ProtocolMix) {
    this.#ports = ports;
    this.#groupId = groupId;
    this.#protocols = protocols;
    this.#assignor = ports.rng.pick(["range", "cooperative-sticky"] as const);
    this.numbers = new CommittedNumbers(groupId);
  }

  start(): void {
    for (let slot = 0; slot < MEMBERS; slot++) this.#runMember(slot);
    this.#watch();
  }

  /** Runs successive members in one slot. Those in slot 0 share a static instance id. */
  #runMember(slot: number): void {
    const { time, rng } = this.#ports;
    const options = {
      groupId: this.#groupId,
      topic: TOPIC,
      instanceId: slot === 0 ? `${this.#groupId}-static` : null,
      numbers: this.numbers,
      onAdded: (partitions: readonly number[]) => this.#onAdded(partitions),
    };
    const isClassic = this.#protocols === "classic" || (this.#protocols === "both" && rng.percent(50));
    const groupProtocol = isClassic ? "classic" : "consumer";
    // `ConsumerMember` is independent of our client, and also checks the errors that it receives (S62).
    const member =
      isClassic || rng.percent(50)
        ? new ClientMember(this.#ports, options, { groupProtocol, assignors: [this.#assignor] })
        : new ConsumerMember(this.#ports, options);
    this.#members.set(slot, member);
    time.after(rng.between(300, 3_000), () => {
      // Members stay in the group once the workload has stopped.
      if (!this.#ports.isActive()) return;
      const pauseMs = rng.between(10, 400);
      const next = () => void time.after(pauseMs, () => this.#runMember(slot));
      if (rng.percent(50)) return member.leave(next);
      this.#kill(member);
      next();
    });
  }

  #kill(member: SimulatedMember): void {
    const { identity } = member;
    if (identity) for (const partition of member.work.partitions) this.#dead.set(partition, identity);
    member.crash();
  }

  /** S62: once a partition is reassigned, commits from its crashed owner must be rejected. */
  #onAdded(partitions: readonly number[]): void {
    for (const partition of partitions) {
      const identity = this.#dead.get(partition);
      this.#dead.delete(partition);
      if (identity) this.#commitAsZombie(identity, partition);
    }
  }

  #commitAsZombie(identity: MemberIdentity, partition: number): void {
    const { cluster, rng } = this.#ports;
    const request = commitAsMember(this.#groupId, identity, { topic: TOPIC, partition }, 0);
    cluster.call(rng.pick(cluster.brokers).id, request, REQUEST_TIMEOUT_MS, (result) => {
      if (result.ok && commitOutcome(result.body) === "NONE")
        this.#ports.fail(
          new Error(
            `S62 ${this.#groupId}: a commit from dead member ${identity.memberId} was accepted for partition ${partition}, ` +
              "which another member owns",
          ),
        );
    });
  }

  /** S61: periodically checks that no partition has two owners. */
  #watch(): void {
    const { cluster, time, rng } = this.#ports;
    const request = memberRequest(
      ApiKey.ConsumerGroupDescribe,
      1,
      newConsumerGroupDescribeRequest({ groupIds: [this.#groupId] }),
    );
    cluster.call(rng.pick(cluster.brokers).id, request, REQUEST_TIMEOUT_MS, (result) => {
      const group = result.ok ? (result.body as ConsumerGroupDescribeResponse).groups[0] : undefined;
      const owners = new Map<number, string>();
      for (const { memberId, assignment } of group?.members ?? [])
        for (const partition of assignment.topicPartitions[0]?.partitions ?? []) {
          const other = owners.get(partition);
          if (other !== undefined)
            return this.#ports.fail(
              new Error(`S61 ${this.#groupId}: partition ${partition} belongs to ${other} and to ${memberId}`),
            );
          owners.set(partition, memberId);
        }
      if (this.#ports.isActive()) time.after(rng.between(50, 300), () => this.#watch());
    });
  }

  settle(): void {
    const { time } = this.#ports;
    this.isSettling = this.#members.size > 0;
    if (this.isSettling) time.after(SESSION_EXPIRY_MS, () => this.#untilAssigned(time.nowMs + SETTLE_MS));
  }

  readBack(onDone: () => void): void {
    const count = partitionCount(this.#ports.world);
    const onPartDone = countDown(count, onDone);
    for (let partition = count - 1; partition >= 0; partition--) this.#check(partition, onPartDone);
  }

  /** S63: every partition is assigned to exactly one live member. */
  #untilAssigned(deadlineMs: number): void {
    const { time, world } = this.#ports;
    const assignments = [...this.#members.values()].map(({ work }) => work.partitions);
    const wanted = Array.from({ length: partitionCount(world) }, (_, partition) => partition).join();
    const isAssigned =
      assignments
        .flat()
        .toSorted((a, b) => a - b)
        .join() === wanted;
    if (isAssigned) return void (this.isSettling = false);
    if (time.nowMs < deadlineMs) return void time.after(50, () => this.#untilAssigned(deadlineMs));
    const summary = assignments.map((partitions) => `[${partitions.join()}]`).join(" ");
    this.#ports.fail(
      new Error(
        `S63 ${this.#groupId}: partitions ${wanted} are not all assigned ${SETTLE_MS} ms after healing: ${summary}`,
      ),
    );
  }

  /** S64: the stored offset is at least the last acknowledged one. */
  #check(partition: number, onDone: () => void): void {
    const { cluster, time, rng, world } = this.#ports;
    const retry = () => void time.after(30, () => this.#check(partition, onDone));
    cluster.call(rng.pick(cluster.brokers).id, findCoordinator(this.#groupId), REQUEST_TIMEOUT_MS, (found) => {
      const coordinator = found.ok ? coordinatorOutcome(found.body) : -1;
      const coordinatorEpoch = coordinatorEpochOf(world, this.#groupId, coordinator);
      if (coordinatorEpoch === null) return retry();
      const request = fetchAsMember(this.#groupId, null, { topic: TOPIC, partition });
      cluster.call(coordinator, request, REQUEST_TIMEOUT_MS, (result) => {
        const { error, offset } = result.ok ? committedOutcome(result.body) : { error: "timeout", offset: -1 };
        if (error !== "NONE" || coordinatorEpochOf(world, this.#groupId, coordinator) !== coordinatorEpoch)
          return retry();
        const newest = this.numbers.newest(partition);
        try {
          invariant(
            offset >= newest || (newest === 0 && offset === -1),
            `S64 ${this.#groupId}: ${newest} was committed for partition ${partition}, but the stored offset is ${offset}`,
          );
        } catch (violation) {
          return this.#ports.fail(violation);
        }
        onDone();
      });
    });
  }
}
