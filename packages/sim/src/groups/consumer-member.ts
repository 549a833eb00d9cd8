/** A simulated consumer-protocol member (KIP-848) that behaves like the Java client, from join to leave or crash. */
import { randomUuid, type Uuid } from "@vitrine/core";
import type { ConsumerGroupHeartbeatRequest } from "@vitrine/protocol";
import { coordinatorOutcome, findCoordinator } from "../clients/client-requests.ts";
import { consumerHeartbeat, heartbeatOutcome, type MemberIdentity } from "./group-requests.ts";
import { MemberWork, REQUEST_TIMEOUT_MS, type GroupPorts } from "./member-work.ts";
import type { MemberOptions, SimulatedMember } from "./simulated-member.ts";

const REBALANCE_TIMEOUT_MS = 2_500;
const LEAVE = -1;
const LEAVE_TEMPORARILY = -2;

/** Errors that mean that the member was removed and must rejoin. */
const FENCED: ReadonlySet<string> = new Set(["FENCED_MEMBER_EPOCH", "UNKNOWN_MEMBER_ID", "GROUP_ID_NOT_FOUND"]);
/** Errors after which the member finds the coordinator again and retries. */
const RETRIABLE: ReadonlySet<string> = new Set([
  "timeout",
  "disconnected",
  "refused",
  "COORDINATOR_NOT_AVAILABLE",
  "COORDINATOR_LOAD_IN_PROGRESS",
  "NOT_COORDINATOR",
  // The previous member with this instance id has not been removed yet.
  "UNRELEASED_INSTANCE_ID",
  // The broker has not yet applied the feature level.
  "UNSUPPORTED_VERSION",
]);

export class ConsumerMember implements SimulatedMember {
  readonly work: MemberWork;
  readonly #ports: GroupPorts;
  readonly #options: MemberOptions;
  #memberId: string;
  #epoch = 0;
  #coordinator = -1;
  /** The next heartbeat must report the owned partitions. */
  #hasAssignmentChanged = false;
  /** After an error or a lost response, the next heartbeat must include all fields. */
  #sendsFullRequest = false;
  #topicId: Uuid | null = null;
  #isStopped = false;

  constructor(ports: GroupPorts, options: MemberOptions) {
    this.#ports = ports;
    this.#options = options;
    this.#memberId = randomUuid(ports.rng.random);
    this.work = new MemberWork(ports, {
      ...options,
      identity: () => this.identity,
      coordinator: () => this.#coordinator,
    });
    this.#heartbeat();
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
    const comesBack = instanceId !== null && this.#ports.rng.percent(50);
    const isMember = this.#epoch > 0;
    this.work.revoke(this.work.partitions, () => {
      this.crash();
      const request = this.#request({ memberEpoch: comesBack ? LEAVE_TEMPORARILY : LEAVE });
      // Not retried. If the request is lost, the session times out.
      if (isMember) this.#ports.cluster.call(this.#coordinator, request, REQUEST_TIMEOUT_MS, onEnded);
      else onEnded();
    });
  }

  crash(): void {
    this.#isStopped = true;
    this.work.end();
  }

  #request(fields: Partial<ConsumerGroupHeartbeatRequest>) {
    const { groupId, instanceId } = this.#options;
    return consumerHeartbeat({ groupId, memberId: this.#memberId, instanceId, ...fields });
  }

  #heartbeat(): void {
    if (this.#isStopped) return;
    const { cluster, rng } = this.#ports;
    if (this.#coordinator < 0) {
      const request = findCoordinator(this.#options.groupId);
      return cluster.call(rng.pick(cluster.brokers).id, request, REQUEST_TIMEOUT_MS, (found) => {
        this.#coordinator = found.ok ? coordinatorOutcome(found.body) : -1;
        this.#scheduleHeartbeat(this.#coordinator < 0 ? 50 : 1);
      });
    }
    const owned = this.#listOwned();
    const everything = { rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS, subscribedTopicNames: [this.#options.topic] };
    const fields =
      this.#epoch === 0 || this.#sendsFullRequest
        ? { ...everything, topicPartitions: this.#epoch === 0 ? [] : owned }
        : { topicPartitions: this.#hasAssignmentChanged ? owned : null };
    const request = this.#request({ memberEpoch: this.#epoch, ...fields });
    cluster.call(this.#coordinator, request, REQUEST_TIMEOUT_MS, (result) => {
      if (!this.#isStopped) this.#onResponse(result.ok ? heartbeatOutcome(result.body) : { error: result.reason });
    });
  }

  #onResponse(
    response: ReturnType<typeof heartbeatOutcome> | { readonly error: "refused" | "disconnected" | "timeout" },
  ) {
    if ("memberEpoch" in response && response.error === "NONE") return this.#applyResponse(response);
    const { error } = response;
    if (FENCED.has(error)) {
      this.work.lose();
      this.#epoch = 0;
    } else if (error === "FENCED_INSTANCE_ID") {
      // A delayed join from the previous instance fenced this one, so rejoin with a new member id.
      this.work.lose();
      this.#memberId = randomUuid(this.#ports.rng.random);
      this.#epoch = 0;
    } else if (RETRIABLE.has(error)) this.#coordinator = -1;
    else return this.#ports.fail(new Error(`S62 a member of ${this.#options.groupId} received ${error}`));
    this.#sendsFullRequest = true;
    this.#scheduleHeartbeat(this.#ports.rng.between(5, 80));
  }

  #applyResponse({ memberEpoch, assignment, heartbeatIntervalMs }: ReturnType<typeof heartbeatOutcome>): void {
    this.#epoch = memberEpoch;
    this.#sendsFullRequest = false;
    this.#hasAssignmentChanged = false;
    if (!assignment) return this.#scheduleHeartbeat(heartbeatIntervalMs);
    const [ofTopic] = assignment.topicPartitions;
    this.#topicId = ofTopic?.topicId ?? this.#topicId;
    const partitions = [...(ofTopic?.partitions ?? [])];
    const revoked = this.work.partitions.filter((partition) => !partitions.includes(partition));
    this.work.revoke(revoked, () => {
      if (this.#isStopped) return;
      const added = partitions.filter((partition) => !this.work.partitions.includes(partition));
      this.work.assign(partitions, added);
      this.#options.onAdded(added);
      this.#hasAssignmentChanged = true;
      this.#scheduleHeartbeat(1);
    });
  }

  #listOwned() {
    const { partitions } = this.work;
    return this.#topicId === null || partitions.length === 0 ? [] : [{ topicId: this.#topicId, partitions }];
  }

  #scheduleHeartbeat(ms: number): void {
    this.#ports.time.after(ms, () => this.#heartbeat());
  }
}
