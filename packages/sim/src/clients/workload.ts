/**
 * The simulated clients: they create topics, produce (acks=all and acks=1, idempotent or not) and consume. Like real
 * clients, they trust the possibly stale metadata of any node and retry on errors. Their results form the history.
 */
import type { Checkers } from "../checkers/index.ts";
import type { SeededRandom } from "../seeded-random.ts";
import { countDown, ensureTopic } from "./client-calls.ts";
import { COMPACTED, createTopic } from "./client-requests.ts";
import type { ClientOptions, ClientPorts, Target } from "./client-ports.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { Committer } from "../groups/committers.ts";
import type { HistoryOp } from "../history.ts";
import type { VirtualTime } from "../cluster/scheduler.ts";
import { GroupWorkload } from "../groups/group-workload.ts";
import { ShareWorkload } from "../shares/share-workload.ts";
import { TransactionWorkload } from "./transaction-workload.ts";
import { startConditionalWriters } from "./conditional-writer.ts";
import { Reader } from "./reader.ts";
import { Writer } from "./writer.ts";

export interface WorkloadOptions extends ClientOptions {
  readonly topics: number;
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly writers: number;
  readonly readers: number;
  /** Groups with a consumer that commits offsets. */
  readonly committers: number;
  /** Transactional producers; they have a topic of their own. */
  readonly transactors: number;
  /** Groups whose members share a topic of their own. */
  readonly groups: number;
  /** A share group processes the writers' records as jobs. */
  readonly hasQueue: boolean;
  readonly conditionalWriters?: number;
}

export class Workload {
  readonly history: HistoryOp[] = [];
  readonly targets: Target[] = [];
  readonly #options: WorkloadOptions;
  readonly #cluster: Cluster;
  readonly #time: VirtualTime;
  readonly #rng: SeededRandom;
  readonly #checkers: Checkers;
  readonly #onFailure: (error: unknown) => void;
  readonly #committers: readonly Committer[];
  readonly #transactors: TransactionWorkload;
  readonly #groups: GroupWorkload;
  readonly #queue: ShareWorkload | null;
  #topicsMade = 0;
  #writing = true;
  #reading = true;
  #busyWriters = 0;
  #nextProducerId = 1000;
  acknowledged = 0;
  /** Records acknowledged since the run last reset this counter. */
  acknowledgedSince = 0;

  constructor(
    options: WorkloadOptions,
    ports: {
      cluster: Cluster;
      time: VirtualTime;
      rng: SeededRandom;
      checkers: Checkers;
      onFailure: (error: unknown) => void;
    },
  ) {
    this.#options = options;
    this.#cluster = ports.cluster;
    this.#time = ports.time;
    this.#rng = ports.rng.stream("workload");
    this.#checkers = ports.checkers;
    this.#onFailure = ports.onFailure;
    const committing = {
      ...ports,
      // A separate random stream, so that committers do not affect the writers' and readers' choices.
      rng: ports.rng.stream("committers"),
      world: ports.checkers.world,
      pauseMs: [5, 120] as const,
      topic: () => this.targets[0]?.topic ?? null,
      isActive: () => this.#writing,
      fail: ports.onFailure,
    };
    const transacting = {
      ...committing,
      rng: ports.rng.stream("transactors"),
      replicationFactor: options.replicationFactor,
      leaderOf: (topic: string, partition: number) => this.#believedLeader({ topic, partition }),
    };
    this.#transactors = new TransactionWorkload(transacting, options.transactors);
    this.#groups = new GroupWorkload({ ...transacting, rng: ports.rng.stream("sharers") }, options.groups);
    const isWriting = () => this.#writing || this.#busyWriters > 0;
    const queuePorts = { ...transacting, rng: ports.rng.stream("queue"), isWriting };
    this.#queue = options.hasQueue ? new ShareWorkload(queuePorts) : null;
    this.#committers = Array.from({ length: options.committers }, (_, at) => new Committer(committing, `g${at}`));
  }

  start(): void {
    for (let topic = 0; topic < this.#options.topics; topic++) this.#makeTopic(`t${topic}`);
    this.#transactors.start();
    this.#groups.start();
    const { conditionalWriters: count, replicationFactor } = this.#options;
    if (count) startConditionalWriters(this.#ports(), this.#checkers.world, count, replicationFactor);
  }

  /** Stops new writes. Those in flight still complete. */
  stopWriting(): void {
    this.#writing = false;
    this.#groups.settle();
  }

  stopReading(): void {
    this.#reading = false;
  }

  /** Commits that were acknowledged. */
  get commits(): number {
    return this.#committers.reduce((sum, { commits }) => sum + commits, 0) + this.#groups.commits;
  }

  /** Transactions that were acknowledged. */
  get transactions(): number {
    return this.#transactors.committed;
  }

  get isWriting(): boolean {
    return (
      this.#busyWriters > 0 || this.#transactors.isBusy || this.#groups.isSettling || this.#queue?.isEmpty === false
    );
  }

  /** Faults during a queue's creation would leave little time for faults during its use. */
  get isReadyForFaults(): boolean {
    return this.#queue?.hasWorkers ?? true;
  }

  checkQueue(): void {
    this.#queue?.check();
  }

  get hasAllTopics(): boolean {
    return this.#topicsMade === this.#options.topics;
  }

  #makeTopic(name: string): void {
    const { partitions, replicationFactor } = this.#options;
    const request = createTopic(name, partitions, replicationFactor, this.#options.compacts ? COMPACTED : {});
    ensureTopic(this.#ports(), request, () => {
      this.#topicsMade += 1;
      for (let partition = 0; partition < partitions; partition++) this.targets.push({ topic: name, partition });
      if (this.#topicsMade === this.#options.topics) this.#startClients();
    });
  }

  #startClients(): void {
    for (let writer = 0; writer < this.#options.writers; writer++) new Writer(this.#ports(), `w${writer}`).next();
    for (let reader = 0; reader < this.#options.readers; reader++) {
      const target = this.#rng.pick(this.targets);
      new Reader(this.#ports(), `r${reader}`, target).next();
    }
    for (const committer of this.#committers) committer.next();
    this.#queue?.start(this.targets);
  }

  /**
   * Reads every partition from the start with a new consumer, and every committed offset. Calls back when all finish.
   */
  readEverything(onDone: () => void): void {
    const onPartDone = countDown(this.targets.length + this.#committers.length + 2, onDone);
    for (const target of this.targets)
      new Reader(this.#ports(), `final-${target.topic}-${target.partition}`, target, onPartDone).next();
    for (const committer of this.#committers) committer.readBack(onPartDone);
    this.#transactors.readBack(onPartDone);
    this.#groups.readBack(onPartDone);
  }

  #ports(): ClientPorts {
    return {
      cluster: this.#cluster,
      time: this.#time,
      rng: this.#rng,
      history: this.history,
      options: this.#options,
      targets: this.targets,
      fail: this.#onFailure,
      isWriting: () => this.#writing,
      isReading: () => this.#reading,
      newProducerId: () => ++this.#nextProducerId,
      busy: (by) => void (this.#busyWriters += by),
      acknowledged: (target, baseOffset, values, strong) => {
        this.acknowledged += values.length;
        this.acknowledgedSince += values.length;
        const topicId = this.#checkers.world.newest?.topicsByName.get(target.topic)?.id;
        if (strong && topicId)
          this.#checkers.acknowledged({ topicId, partition: target.partition, baseOffset, values });
      },
      believedLeader: (target) => this.#believedLeader(target),
      isTrueLeader: ({ topic, partition }, nodeId) =>
        this.#checkers.world.newest?.topicsByName.get(topic)?.partitions.get(partition)?.leader === nodeId,
    };
  }

  /** The leader according to a random running broker, or a random broker if that gives none. */
  #believedLeader(target: Target): number {
    const up = this.#cluster.brokers.filter((node) => node.isUp && !node.isPaused);
    if (up.length === 0) return this.#rng.pick(this.#cluster.brokers).id;
    const image = this.#rng.pick(up).broker?.image;
    const leader = image?.topicsByName.get(target.topic)?.partitions.get(target.partition)?.leader ?? -1;
    return leader >= 0 ? leader : this.#rng.pick(up).id;
  }
}
