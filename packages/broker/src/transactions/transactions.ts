/** The transactions that this broker coordinates, which are those in the `__transaction_state` partitions it leads. */
import type { ErrorName, NodeId, PartitionIndex } from "@vitrine/core";
import { groupPartition as coordinatorPartition } from "@vitrine/coordinators/group";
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
} from "@vitrine/coordinators/transaction";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import type { CoordinatedPartition } from "../coordinators/coordinated-partition.ts";
import { CoordinatorTopic } from "../coordinators/coordinator-topic.ts";
import { Coordinators } from "../coordinators/coordinators.ts";
import type { ProducerIds } from "../controller/producer-ids.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type { MarkerDelivery } from "./marker-delivery.ts";
import { TRANSACTION_LOG, TRANSACTIONS_TOPIC } from "./transaction-log.ts";

type TransactionPartition = CoordinatedPartition<TransactionRecord, Decision, TransactionCoordinator>;
type CommandInput<T extends CommandType> = Omit<Extract<Command, { readonly type: T }>, "token"> & { readonly type: T };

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
      label: "transactions",
    });
    const transactionVersion = () => image().features.get(TRANSACTION_VERSION) ?? 0;
    const newMachine = () => new TransactionCoordinator({ settings, transactionVersion });
    this.host = new Coordinators(
      runtime,
      { ...TRANSACTION_LOG, newMachine },
      {
        onDecided: (coordinator, { effects, events }) => {
          for (const effect of effects) this.#execute(coordinator, effect);
          for (const event of events) this.#logEvent(event);
        },
        onActive: () => {},
        onStop: (coordinator, stop) => {
          stop();
          for (const cancel of this.#deliveries.get(coordinator) ?? []) cancel();
          this.#deliveries.delete(coordinator);
        },
      },
    );
  }

  /**
   * Submits a command to the transactional id's coordinator on this broker. Exactly one of the callbacks is called,
   * once.
   */
  submit<T extends CommandType>(
    transactionalId: string,
    command: CommandInput<T>,
    onReply: (reply: ReplyOf<T>) => void,
    onError: (error: ErrorName) => void,
  ): void {
    const coordinator = this.host.locate(this.partitionOf(transactionalId));
    if (typeof coordinator === "string") onError(coordinator);
    else this.submitTo(coordinator, command, onReply);
  }

  /** Submits a command to the coordinator of one partition. */
  submitTo<T extends CommandType>(
    coordinator: TransactionPartition,
    command: CommandInput<T>,
    onReply: (reply: ReplyOf<T>) => void,
  ): void {
    coordinator.submit(
      (machine, token, context) => machine.decide({ ...command, token } as never, context),
      (body) => onReply(body as ReplyOf<T>),
    );
  }

  /** Calls `run` once the markers of the id's decided transaction are written, or after the commit timeout. */
  afterMarkers(transactionalId: string, run: () => void): void {
    const { runtime, delivery } = this.#options;
    // Deferred, because the decision that responds also starts the delivery.
    runtime.enqueue(() => delivery.afterDelivery(transactionalId, run));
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

  #execute(coordinator: TransactionPartition, effect: TransactionEffect): void {
    if (effect.type === "producerIdWanted") {
      const { token } = effect;
      const provide = (producerId: number | null) => {
        if (coordinator.isActive)
          coordinator.execute((machine, context) => machine.provideProducerId(token, producerId, context));
      };
      // Deferred, so that the state machine is not re-entered.
      this.#options.runtime.enqueue(() => this.#options.producerIds?.next(provide));
      return;
    }
    const cancellations = this.#deliveries.getOrInsertComputed(coordinator, () => new Set());
    const { deliveryId, transactionalId, producerId, producerEpoch } = effect;
    let left = effect.partitions.length;
    const cancel = this.#options.delivery.deliver(effect, (partitions) => {
      left -= partitions.length;
      if (left === 0) cancellations.delete(cancel);
      const written = { deliveryId, transactionalId, producerId, producerEpoch, partitions };
      if (coordinator.isActive) this.submitTo(coordinator, { type: "markersWritten", ...written }, () => {});
    });
    cancellations.add(cancel);
  }

  #logEvent(event: TransactionEvent): void {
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
