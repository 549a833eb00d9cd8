/** The transactions that this broker coordinates, which are those in the `__transaction_state` partitions it leads. */
import type { ErrorName, NodeId, PartitionIndex } from "@vitrine/core";
import { groupPartition as coordinatorPartition } from "@vitrine/group-coordinator";
import type { MetadataImage } from "@vitrine/metadata";
import type { TransactionRecord } from "@vitrine/protocol/types";
import {
  TransactionCoordinator,
  type Command,
  type CommandType,
  type Decision,
  type ReplyOf,
  type TransactionEffect,
  type TransactionEvent,
} from "@vitrine/transaction-coordinator";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import type { CoordinatedPartition } from "../coordinators/coordinated-partition.ts";
import { CoordinatorTopic } from "../coordinators/coordinator-topic.ts";
import { Coordinators } from "../coordinators/coordinators.ts";
import type { ProducerIds } from "../controller/producer-ids.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { MarkerDelivery } from "./marker-delivery.ts";
import { TRANSACTION_LOG, TRANSACTIONS_TOPIC } from "./transaction-log.ts";

type TransactionPartition = CoordinatedPartition<TransactionRecord, Decision, TransactionCoordinator>;
type Ask<T extends CommandType> = Omit<Extract<Command, { readonly type: T }>, "token"> & { readonly type: T };

export const TRANSACTION_VERSION = "transaction.version";

export interface TransactionsOptions {
  readonly runtime: Runtime;
  readonly channel: ControllerChannel;
  readonly image: () => MetadataImage;
  /** null on nodes without the broker role, which have no coordinators. */
  readonly producerIds: ProducerIds | null;
  readonly delivery: MarkerDelivery;
}

export class Transactions {
  readonly topic: CoordinatorTopic;
  readonly host: Coordinators<TransactionRecord, Decision, TransactionCoordinator>;
  readonly #options: TransactionsOptions;
  /** The cancel functions of each coordinator's marker deliveries. */
  readonly #deliveries = new Map<TransactionPartition, Set<() => void>>();

  constructor(options: TransactionsOptions) {
    const { runtime, channel, image } = options;
    const { transactions: settings, transactionTopic } = runtime.settings;
    this.#options = options;
    this.topic = new CoordinatorTopic(runtime, channel, image, {
      name: TRANSACTIONS_TOPIC,
      partitionCount: transactionTopic.partitionCount,
      replicationFactor: transactionTopic.replicationFactor,
      configs: {
        "compression.type": "uncompressed",
        "min.insync.replicas": String(transactionTopic.minInsyncReplicas),
        "segment.bytes": String(transactionTopic.segmentBytes),
        "unclean.leader.election.enable": "false",
      },
      tenants: "transactions",
    });
    const transactionVersion = () => image().features.get(TRANSACTION_VERSION) ?? 0;
    const newMachine = () => new TransactionCoordinator({ settings, transactionVersion });
    this.host = new Coordinators(
      runtime,
      { ...TRANSACTION_LOG, newMachine },
      {
        onDecided: (at, { effects, events }) => {
          for (const effect of effects) this.#carryOut(at, effect);
          for (const event of events) this.#tell(event);
        },
        onActive: () => {},
        onStop: (at, stop) => {
          stop();
          for (const end of this.#deliveries.get(at) ?? []) end();
          this.#deliveries.delete(at);
        },
      },
    );
  }

  /**
   * Submits a command to the transactional id's coordinator on this broker. Exactly one of the callbacks is called,
   * once.
   */
  ask<T extends CommandType>(
    transactionalId: string,
    command: Ask<T>,
    onReply: (reply: ReplyOf<T>) => void,
    onRefused: (error: ErrorName) => void,
  ): void {
    const at = this.host.locate(this.partitionOf(transactionalId));
    if (typeof at === "string") onRefused(at);
    else this.askAt(at, command, onReply);
  }

  /** Submits a command to the coordinator of one partition. */
  askAt<T extends CommandType>(at: TransactionPartition, command: Ask<T>, onReply: (reply: ReplyOf<T>) => void): void {
    at.submit(
      (machine, token, moment) => machine.decide({ ...command, token } as never, moment),
      (body) => onReply(body as ReplyOf<T>),
    );
  }

  /** The transactional id's partition of `__transaction_state`; null until that topic exists. */
  partitionOf(transactionalId: string): PartitionIndex | null {
    const { partitionCount } = this.topic;
    return partitionCount === null ? null : coordinatorPartition(transactionalId, partitionCount);
  }

  /** The broker that coordinates a transactional id; null if none is available. */
  coordinatorOf(transactionalId: string): NodeId | null {
    const index = this.partitionOf(transactionalId);
    const { topicsByName, brokers } = this.#options.image();
    const leader = index === null ? -1 : (topicsByName.get(TRANSACTIONS_TOPIC)?.partitions.get(index)?.leader ?? -1);
    return brokers.get(leader)?.fenced === false ? leader : null;
  }

  #carryOut(at: TransactionPartition, effect: TransactionEffect): void {
    if (effect.type === "producerIdWanted") {
      const { token } = effect;
      const provide = (producerId: number | null) => {
        if (at.isActive) at.act((machine, moment) => machine.provideProducerId(token, producerId, moment));
      };
      // Deferred, so that the state machine is not re-entered.
      this.#options.runtime.enqueue(() => this.#options.producerIds?.next(provide));
      return;
    }
    const ends = this.#deliveries.get(at) ?? new Set();
    this.#deliveries.set(at, ends);
    const { deliveryId, transactionalId, producerId, producerEpoch } = effect;
    let left = effect.partitions.length;
    const end = this.#options.delivery.deliver(effect, (partitions) => {
      left -= partitions.length;
      if (left === 0) ends.delete(end);
      const told = { deliveryId, transactionalId, producerId, producerEpoch, partitions };
      if (at.isActive) this.askAt(at, { type: "markersWritten", ...told }, () => {});
    });
    ends.add(end);
  }

  #tell(event: TransactionEvent): void {
    const { logger } = this.#options.runtime;
    if (event.type === "transactionalIdExpired") {
      logger(
        "info",
        `transactional id ${event.transactionalId} expired: it was unused for transactional.id.expiration.ms`,
      );
      return;
    }
    const { transactionalId, from, to, producerId, producerEpoch, partitionCount, reason } = event;
    logger(
      "debug",
      `transaction ${transactionalId}: ${from ?? "new"} to ${to}, producer ${producerId} epoch ${producerEpoch}, ${partitionCount} partitions (${reason})`,
    );
  }
}
