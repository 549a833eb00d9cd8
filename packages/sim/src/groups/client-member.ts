/** A simulated member that runs our client's `GroupMember` state machine in virtual time, with either protocol. */
import {
  GroupMember,
  type MemberContext,
  type MemberEffect,
  type MemberEvent,
  type MemberResponse,
  type MemberSettings,
} from "@vitrine/kafka-client/group-member";
import { ApiKey } from "@vitrine/protocol";
import { memberRequest, type MemberIdentity } from "./group-requests.ts";
import type { MemberOptions, SimulatedMember } from "./simulated-member.ts";
import { MemberWork, REQUEST_TIMEOUT_MS, type GroupPorts } from "./member-work.ts";

/** The versions that Kafka's Java client uses. */
const CALLS = {
  find: [ApiKey.FindCoordinator, 4],
  join: [ApiKey.JoinGroup, 9],
  sync: [ApiKey.SyncGroup, 5],
  heartbeat: [ApiKey.Heartbeat, 4],
  leave: [ApiKey.LeaveGroup, 5],
  consumerHeartbeat: [ApiKey.ConsumerGroupHeartbeat, 1],
  consumerLeave: [ApiKey.ConsumerGroupHeartbeat, 1],
} as const;
const POLL_MS = 100;

type ProtocolSettings = Pick<MemberSettings, "groupProtocol" | "assignors">;

export class ClientMember implements SimulatedMember {
  readonly work: MemberWork;
  readonly #ports: GroupPorts;
  readonly #options: MemberOptions;
  readonly #protocol: ProtocolSettings;
  #member: GroupMember;
  #wakeUps = 0;
  #isStopped = false;

  constructor(ports: GroupPorts, options: MemberOptions, protocol: ProtocolSettings) {
    this.#ports = ports;
    this.#options = options;
    this.#protocol = protocol;
    this.#member = this.#newMember();
    this.work = new MemberWork(ports, {
      ...options,
      identity: () => this.identity,
      coordinator: () => this.coordinator,
    });
    this.#step({ type: "start" });
    this.#poll();
  }

  get identity(): MemberIdentity | null {
    const { memberId, generation, canCommit } = this.#member;
    return canCommit ? { memberId, epoch: generation, instanceId: this.#options.instanceId } : null;
  }

  get coordinator(): number {
    return this.#member.coordinator ?? -1;
  }

  leave(onEnded: () => void): void {
    this.work.revoke(this.work.partitions, () => {
      if (this.#isStopped) return;
      this.#isStopped = true;
      this.work.end();
      for (const effect of this.#member.step({ type: "leave", reason: "ends", isTemporary: true }, this.#context()))
        if (effect.type === "call") this.#call(effect);
      onEnded();
    });
  }

  crash(): void {
    this.#isStopped = true;
    this.work.end();
  }

  #newMember(): GroupMember {
    const { groupId, instanceId, topic } = this.#options;
    return new GroupMember(
      {
        groupId,
        instanceId,
        topics: [topic],
        ...this.#protocol,
        sessionTimeoutMs: 1_500,
        heartbeatIntervalMs: 150,
        maxPollIntervalMs: 2_500,
      },
      this.#ports.rng.random,
    );
  }

  /** Keeps the member alive and refreshes its metadata. */
  #poll(): void {
    this.#ports.time.after(POLL_MS, () => {
      if (this.#isStopped) return;
      this.#step({ type: "poll" });
      this.#step({ type: "metadata" });
      this.#poll();
    });
  }

  #context(): MemberContext {
    const { time, world } = this.#ports;
    return {
      nowMs: time.nowMs,
      partitionsOf: (topic) => world.newest?.topicsByName.get(topic)?.partitions.size ?? 0,
      topicIdOf: (topic) => world.newest?.topicsByName.get(topic)?.id,
    };
  }

  #step(event: MemberEvent): void {
    if (this.#isStopped) return;
    const { time } = this.#ports;
    for (const effect of this.#member.step(event, this.#context())) this.#perform(effect);
    const { wakeAtMs } = this.#member;
    const wakeUp = ++this.#wakeUps;
    if (wakeAtMs !== null)
      time.after(Math.max(0.1, wakeAtMs - time.nowMs), () => {
        if (wakeUp === this.#wakeUps) this.#step({ type: "tick" });
      });
  }

  #perform(effect: MemberEffect): void {
    switch (effect.type) {
      case "call":
        return this.#call(effect);
      case "revoke":
        return this.work.revoke(
          effect.partitions.map(({ partition }) => partition),
          () => this.#step({ type: "revoked" }),
        );
      case "lost":
        return this.work.lose();
      case "assigned": {
        const added = effect.added.map(({ partition }) => partition);
        this.work.assign(
          effect.partitions.map(({ partition }) => partition),
          added,
        );
        return this.#options.onAdded(added);
      }
      case "refreshMetadata":
        return;
      case "ended":
        // The group rejected the member's protocol or instance id, which may be temporary.
        this.work.lose();
        this.#ports.time.after(POLL_MS, () => {
          if (this.#isStopped) return;
          this.#member = this.#newMember();
          this.#step({ type: "start" });
        });
    }
  }

  #call({ call, to, timeoutMs, message }: MemberEffect & { readonly type: "call" }): void {
    const { cluster, rng } = this.#ports;
    const [apiKey, apiVersion] = CALLS[message.kind];
    const request = memberRequest(apiKey, apiVersion, message.request);
    const member = this.#member;
    const waitMs = message.kind === "join" || message.kind === "sync" ? timeoutMs : REQUEST_TIMEOUT_MS;
    cluster.call(to ?? rng.pick(cluster.brokers).id, request, waitMs, (result) => {
      if (message.kind === "leave" || message.kind === "consumerLeave" || member !== this.#member) return;
      if (result.ok)
        this.#step({ type: "response", call, response: { kind: message.kind, body: result.body } as MemberResponse });
      else this.#step({ type: "failed", call });
    });
  }
}
