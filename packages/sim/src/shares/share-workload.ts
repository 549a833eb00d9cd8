/** A queue over the writers' topics. Share consumers and lease workers process it until it is empty. */
import type { ApiRequest } from "@vitrine/broker";
import { invariant } from "@vitrine/core";
import type {
  AlterShareGroupOffsetsResponse,
  DescribeShareGroupOffsetsResponse,
  IncrementalAlterConfigsResponse,
} from "@vitrine/protocol";
import { partitionKey, type World } from "../checkers/world.ts";
import { countDown, ensureTopic } from "../clients/client-calls.ts";
import type { Target } from "../clients/client-ports.ts";
import { COMPACTED, coordinatorOutcome, createTopic, findCoordinator } from "../clients/client-requests.ts";
import { JobHistory } from "./job-history.ts";
import { LeaseWorker } from "./lease-worker.ts";
import { SessionConsumer } from "./session-consumer.ts";
import {
  createQueue,
  DEAD_LETTER_TOPIC,
  describeOffsets,
  GROUP_ID,
  type JobPartition,
  setConfigs,
} from "./share-requests.ts";
import { LOCK_MS, REQUEST_TIMEOUT_MS, type WorkerPorts } from "./worker-ports.ts";

const COMPACTION = { ...COMPACTED, "segment.ms": "500" };

interface SharePorts extends Omit<WorkerPorts, "history" | "isActive" | "isThrottled"> {
  readonly world: World;
  readonly replicationFactor: number;
  /** Whether more jobs may be written. */
  isWriting(): boolean;
}

export class ShareWorkload {
  readonly #ports: SharePorts;
  readonly #history = new JobHistory();
  #partitions: readonly JobPartition[] = [];
  #hasWorkers = false;
  #isEmpty = false;

  constructor(ports: SharePorts) {
    this.#ports = ports;
  }

  get hasWorkers(): boolean {
    return this.#hasWorkers;
  }

  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  start(targets: readonly Target[]): void {
    const { rng, replicationFactor } = this.#ports;
    const onPrepared = countDown(3, () => this.#create(targets));
    const groupConfigs = {
      "share.record.lock.duration.ms": String(LOCK_MS),
      "share.delivery.count.limit": String(rng.pick([2, 3, 5])),
      "share.partition.max.record.locks": String(rng.pick([100, 2_000])),
      "share.isolation.level": rng.pick(["read_committed", "read_uncommitted"]),
      "vitrine.share.backoff.ms": String(rng.pick([0, 30])),
      "errors.deadletterqueue.topic.name": DEAD_LETTER_TOPIC,
      "errors.deadletterqueue.copy.record.enable": "true",
    };
    const isSet = ({ responses }: IncrementalAlterConfigsResponse) => responses[0]?.errorCode === 0;
    const compactOffsets = () => this.#retry(setConfigs("topic", "__consumer_offsets", COMPACTION), isSet, onPrepared);
    ensureTopic(this.#ports, createTopic(DEAD_LETTER_TOPIC, 1, replicationFactor), onPrepared);
    this.#retry(setConfigs("group", GROUP_ID, groupConfigs), isSet, onPrepared);
    this.#retry(findCoordinator(GROUP_ID), (body) => coordinatorOutcome(body) >= 0, compactOffsets);
  }

  check(): void {
    invariant(this.#isEmpty, "liveness: the queue still has open jobs after healing");
    this.#history.checkOutcomes(this.#ports.world, this.#partitions);
  }

  #create(targets: readonly Target[]): void {
    const { cluster, time, world } = this.#ports;
    const { offset, topicsByName } = world.newest!;
    // A leader that does not know the dead-letter topic yet would rightly discard failed jobs.
    if (cluster.brokers.some(({ broker }) => (broker?.image.offset ?? -1) < offset))
      return void time.after(10, () => this.#create(targets));
    this.#partitions = targets.map((at) => ({ ...at, topicId: topicsByName.get(at.topic)!.id }));
    const isCreated = ({ errorCode }: AlterShareGroupOffsetsResponse) => errorCode === 0;
    this.#retry(createQueue(targets), isCreated, () => this.#startWorkers());
  }

  #startWorkers(): void {
    const hasBacklog = this.#ports.rng.percent(50);
    const isThrottled = () => hasBacklog && this.#ports.isWriting();
    const ports = { ...this.#ports, history: this.#history, isActive: () => !this.#isEmpty, isThrottled };
    for (const [index, at] of this.#partitions.entries()) {
      new LeaseWorker(ports, `worker ${index}`, at).next();
      for (let left = ports.rng.pick([0, 1, 1, 2]); left > 0; left--)
        new SessionConsumer(ports, `consumer ${index}.${left}`, at).connect();
    }
    this.#hasWorkers = true;
    this.#awaitEmpty();
  }

  #awaitEmpty(): void {
    const { cluster, time } = this.#ports;
    if (this.#ports.isWriting()) return void time.after(100, () => this.#awaitEmpty());
    const isEmpty = ({ groups }: DescribeShareGroupOffsetsResponse) =>
      this.#partitions.every(({ topicId, partition }) => {
        const rows = groups[0]?.topics.find((topic) => topic.topicId === topicId)?.partitions;
        const startOffset = rows?.find((row) => row.partitionIndex === partition)?.startOffset ?? -1;
        const key = partitionKey(topicId, partition);
        return cluster.brokers.every(({ store }) => startOffset >= (store?.logs.get(key)?.logEndOffset ?? 0));
      });
    this.#retry(describeOffsets(), isEmpty, () => void (this.#isEmpty = true));
  }

  /** Sends the request to random brokers until one gives the expected response. */
  #retry(request: ApiRequest, isExpected: (body: never) => boolean, onDone: () => void): void {
    const { cluster, time, rng } = this.#ports;
    cluster.call(rng.pick(cluster.brokers).id, request, REQUEST_TIMEOUT_MS, (result) => {
      if (result.ok && isExpected(result.body as never)) onDone();
      else time.after(30, () => this.#retry(request, isExpected, onDone));
    });
  }
}
