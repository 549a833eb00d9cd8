/** A simulated consumer-protocol member (KIP-848) that behaves like the Java client, from join to leave or crash. */
import { randomUuid, type Uuid } from "@vitrine/core";
import type { ConsumerGroupHeartbeatRequest } from "@vitrine/protocol";
import { coordinatorOutcome, findCoordinator } from "../clients/client-requests.ts";
import { consumerHeartbeat, heartbeatOutcome, type MemberIdentity } from "./group-requests.ts";
import { MemberWork, REQUEST_TIMEOUT_MS, type GroupPorts } from "./member-work.ts";
import type { LifeOptions, MemberLife } from "./simulated-member.ts";

const REBALANCE_TIMEOUT_MS = 2_500;
const LEAVE = -1;
const LEAVE_FOR_A_WHILE = -2;

/** The group went on without it: it joins again. */
const OUT: ReadonlySet<string> = new Set(["FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER_ID", "GROUP_ID_NOT_FOUND"]);
/** Ask again, somewhere else if need be. */
const PASSING: ReadonlySet<string> = new Set([
  "timeout",
  "disconnected",
  "refused",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
  // The one that had its name is not out yet.
  "UNRELEASED_INSTANCE_ID",
  // The broker has not heard yet that the cluster can do it.
  "UNSUPPORTED_VERSION",
]);

export class ConsumerLife implements MemberLife {
  readonly work: MemberWork;
  readonly #ports: GroupPorts;
  readonly #options: LifeOptions;
  #memberId: string;
  #epoch = 0;
  #coordinator = -1;
  /** What it has is to be told with the next heartbeat. */
  #hasNews = false;
  /** An answer was lost: everything is said anew. */
  #saysEverything = false;
  #topicId: Uuid | null = null;
  #isOver = false;

  constructor(ports: GroupPorts, options: LifeOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#memberId = randomUuid(ports.chance.random);
    this.work = new MemberWork(ports, {
      ...options,
      identity: () => this.identity,
      coordinator: () => this.#coordinator,
    });
    this.#beat();
  }

  get identity(): MemberIdentity | null {
    const { instanceId } = this.#options;
    return this.#epoch > 0 ? { memberId: this.#memberId, epoch: this.#epoch, instanceId } : null;
  }

  get coordinator(): number {
    return this.#coordinator;
  }

  leave(onEnded: () => void): void {
    const { instanceId } = this.#options;
    const comesBack = instanceId !== null && this.#ports.chance.percent(50);
    const isMember = this.#epoch > 0;
    this.work.giveUp(this.work.partitions, () => {
      this.crash();
      const request = this.#request({ memberEpoch: comesBack ? LEAVE_FOR_A_WHILE : LEAVE });
      // Told once: if nobody hears it, its session ends.
      if (isMember) this.#ports.cluster.call(this.#coordinator, request, REQUEST_TIMEOUT_MS, onEnded);
      else onEnded();
    });
  }

  crash(): void {
    this.#isOver = true;
    this.work.end();
  }

  #request(said: Partial<ConsumerGroupHeartbeatRequest>) {
    const { groupId, instanceId } = this.#options;
    return consumerHeartbeat({ groupId, memberId: this.#memberId, instanceId, ...said });
  }

  #beat(): void {
    if (this.#isOver) return;
    const { cluster, chance } = this.#ports;
    if (this.#coordinator < 0) {
      const request = findCoordinator(this.#options.groupId);
      return cluster.call(chance.pick(cluster.brokers).id, request, REQUEST_TIMEOUT_MS, (found) => {
        this.#coordinator = found.ok ? coordinatorOutcome(found.body) : -1;
        this.#again(this.#coordinator < 0 ? 50 : 1);
      });
    }
    const owned = this.#listOwned();
    const everything = { rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS, subscribedTopicNames: [this.#options.topic] };
    const said =
      this.#epoch === 0 || this.#saysEverything
        ? { ...everything, topicPartitions: this.#epoch === 0 ? [] : owned }
        : { topicPartitions: this.#hasNews ? owned : null };
    const request = this.#request({ memberEpoch: this.#epoch, ...said });
    cluster.call(this.#coordinator, request, REQUEST_TIMEOUT_MS, (result) => {
      if (!this.#isOver) this.#onAnswer(result.ok ? heartbeatOutcome(result.body) : { error: result.reason });
    });
  }

  #onAnswer(answer: ReturnType<typeof heartbeatOutcome> | { readonly error: "refused" | "disconnected" | "timeout" }) {
    if ("memberEpoch" in answer && answer.error === "NONE") return this.#take(answer);
    const { error } = answer;
    if (OUT.has(error)) {
      this.work.lose();
      this.#epoch = 0;
    } else if (error === "FENCED_INSTANCE_ID") {
      // A join of the one before it was held up, and came after its own: it begins anew.
      this.work.lose();
      this.#memberId = randomUuid(this.#ports.chance.random);
      this.#epoch = 0;
    } else if (PASSING.has(error)) this.#coordinator = -1;
    else return this.#ports.broken(new Error(`S62 a member of ${this.#options.groupId} received ${error}`));
    this.#saysEverything = true;
    this.#again(this.#ports.chance.between(5, 80));
  }

  #take({ memberEpoch, assignment, heartbeatIntervalMs }: ReturnType<typeof heartbeatOutcome>): void {
    this.#epoch = memberEpoch;
    this.#saysEverything = false;
    this.#hasNews = false;
    if (!assignment) return this.#again(heartbeatIntervalMs);
    const [ofTopic] = assignment.topicPartitions;
    this.#topicId = ofTopic?.topicId ?? this.#topicId;
    const partitions = [...(ofTopic?.partitions ?? [])];
    const going = this.work.partitions.filter((partition) => !partitions.includes(partition));
    this.work.giveUp(going, () => {
      if (this.#isOver) return;
      const added = partitions.filter((partition) => !this.work.partitions.includes(partition));
      this.work.take(partitions, added);
      this.#options.onAdded(added);
      this.#hasNews = true;
      this.#again(1);
    });
  }

  #listOwned() {
    const { partitions } = this.work;
    return this.#topicId === null || partitions.length === 0 ? [] : [{ topicId: this.#topicId, partitions }];
  }

  #again(ms: number): void {
    this.#ports.time.after(ms, () => this.#beat());
  }
}
