/**
 * The active controller of the metadata quorum.
 *
 * It owns the working image, which includes decisions that are not yet committed. Its other state (broker sessions,
 * disk reports and reported log ends) is not persisted. A controller that loses leadership is discarded, and the next
 * one starts from the replayed image.
 *
 * It is created once this node is the leader and has replayed the log up to the start of its epoch (KAFKA-15345). The
 * first command is `becameActive`.
 */
import { diskTimingsOf, invariant, type Random } from "@vitrine/core";
import { logAction } from "./actions/log-action.ts";
import { createAcls, deleteAcls } from "./control/acls.ts";
import { becameActive } from "./control/activation.ts";
import { alterPartition } from "./control/alter-partition.ts";
import { alterApiToken } from "./control/api-tokens.ts";
import { BrokerSessions } from "./control/broker-sessions.ts";
import { expireSessions, fenceBroker, registerBroker, unregisterBroker } from "./control/brokers.ts";
import { alterClientQuotas } from "./control/client-quotas.ts";
import { alterConfigs, incrementalAlterConfigs } from "./control/config-changes.ts";
import { createTopics } from "./control/create-topics.ts";
import { type Control, Draft } from "./control/draft.ts";
import { dismissDiscards } from "./control/discards.ts";
import { electLeaders, rebalanceLeaders } from "./control/elections.ts";
import { updateFeatures } from "./control/features.ts";
import { brokerHeartbeat } from "./control/heartbeats.ts";
import { dismissLosses } from "./control/losses.ts";
import { allocateProducerIds } from "./control/producer-ids.ts";
import { alterPartitionReassignments, listPartitionReassignments } from "./control/reassignments.ts";
import { alterUserScramCredentials } from "./control/scram-credentials.ts";
import { createPartitions, deleteTopics } from "./control/topics.ts";
import { alterUser } from "./control/users.ts";
import type { At, Command, CommandType, ControllerSettings, Decision, ReplyOf } from "./controller-types.ts";
import type { MetadataImage } from "./image/image.ts";
import { LogEnds } from "./control/log-ends.ts";
import { StartReports } from "./control/start-reports.ts";
import { DiskWitnesses } from "./control/disk-witnesses.ts";
import { FitnessJudge } from "./control/fitness-judge.ts";

export interface ControllerOptions {
  readonly settings: ControllerSettings;
  /** The image of the log up to the start of this epoch. */
  readonly image: MetadataImage;
  /** Epoch of the quorum in which this node leads. */
  readonly epoch: number;
  readonly random: Random;
}

/** librdkafka's longest default reconnect backoff. Until it ends, a client may not reach a restarted broker. */
const CLIENT_RECONNECT_MS = 10_000;

type Handlers = { [T in CommandType]: (control: Control, draft: Draft, command: Command<T>) => ReplyOf<T> };

export class Controller {
  readonly #control: Control;
  readonly #epoch: number;
  #image: MetadataImage;
  #rebalanceAtMs: number | null = null;

  constructor(options: ControllerOptions) {
    const disks = new DiskWitnesses(diskTimingsOf(options.settings.staticConfigs).confirmMs);
    this.#control = {
      settings: options.settings,
      random: options.random,
      sessions: new BrokerSessions(),
      disks,
      fitness: new FitnessJudge(options.settings.sessionTimeoutMs),
      logEnds: new LogEnds(),
      starts: new StartReports(),
    };
    this.#image = options.image;
    this.#epoch = options.epoch;
  }

  /** Includes all decisions, committed or not. */
  get image(): MetadataImage {
    return this.#image;
  }

  /**
   * Decides one command. Its records count as applied: they must be appended at `at.nextOffset`, or this controller
   * must be dropped.
   */
  decide<T extends CommandType>(command: { readonly type: T } & Command<T>, at: At): Decision<ReplyOf<T>> {
    invariant(
      at.nextOffset >= this.#image.offset,
      `the controller's image is at offset ${this.#image.offset}, but the log ends at ${at.nextOffset}`,
    );
    const draft = new Draft(this.#image, at, this.#epoch);
    const reply = this.#handlers[command.type](this.#control, draft, command);
    if (command.audit) logAction(draft, this.#image, command as Command, command.audit);
    this.#image = draft.image;
    if (draft.events.some(({ type }) => type === "broker-unfenced")) this.#postponeRebalance(at.nowMs);
    return { records: draft.records, reply, endOffset: draft.endOffset, events: draft.events };
  }

  /** When the next `tick` is due, in monotonic milliseconds; null if none is needed. */
  nextDeadlineMs(): number | null {
    let deadline = this.#rebalanceAtMs;
    for (const broker of this.#image.brokers.values()) {
      const { sessions, settings } = this.#control;
      const end = broker.fenced ? null : sessions.endMs(broker.id, settings.sessionTimeoutMs);
      if (end !== null && (deadline === null || end < deadline)) deadline = end;
    }
    return deadline;
  }

  /** When this controller last heard from a broker, in monotonic milliseconds. */
  lastContactMs(brokerId: number): number | null {
    return this.#control.sessions.lastContactMs(brokerId);
  }

  /** The broker in the controller's own process never times out: it is running whenever the controller is. */
  recordContact(brokerId: number, nowMs: number): void {
    this.#control.sessions.recordContact(brokerId, nowMs);
  }

  readonly #handlers: Handlers = {
    registerBroker,
    brokerHeartbeat,
    unregisterBroker,
    fenceBroker,
    alterPartition,
    createTopics,
    deleteTopics,
    createPartitions,
    alterPartitionReassignments,
    listPartitionReassignments,
    incrementalAlterConfigs,
    alterConfigs,
    alterClientQuotas,
    alterUserScramCredentials,
    createAcls,
    deleteAcls,
    alterApiToken,
    alterUser,
    dismissLosses,
    dismissDiscards,
    updateFeatures,
    electLeaders,
    allocateProducerIds,
    // Its only effect is the audit entry, which `decide` adds.
    noteAction: () => ({}),
    becameActive: (control, draft, command) => {
      if (control.settings.autoLeaderRebalance) this.#scheduleRebalance(draft.at.nowMs);
      return becameActive(control, draft, command);
    },
    tick: (control, draft) => {
      expireSessions(control, draft);
      if (this.#rebalanceAtMs !== null && draft.at.nowMs >= this.#rebalanceAtMs) {
        this.#scheduleRebalance(draft.at.nowMs);
        rebalanceLeaders(control, draft);
      }
      return null;
    },
  };

  #postponeRebalance(nowMs: number): void {
    const delayMs = Math.min(CLIENT_RECONNECT_MS, this.#control.settings.leaderImbalanceCheckIntervalMs);
    if (this.#rebalanceAtMs !== null) this.#rebalanceAtMs = Math.max(this.#rebalanceAtMs, nowMs + delayMs);
  }

  #scheduleRebalance(nowMs: number): void {
    this.#rebalanceAtMs = nowMs + this.#control.settings.leaderImbalanceCheckIntervalMs;
  }
}
