/** What the workload did, by its own account. Nothing here comes from the views, metrics or reports under test. */

/** Something happened between these two times. */
export interface Period {
  readonly fromMs: number;
  readonly toMs: number;
}

export async function timed(action: () => Promise<unknown>): Promise<Period> {
  const fromMs = Date.now();
  await action();
  return { fromMs, toMs: Date.now() };
}

export interface BookedRecord {
  readonly partition: number;
  readonly key: string;
  readonly value: string;
  readonly timestamp: number;
}

/** Where a partition's replicas are, as KafkaJS reads it from the brokers. */
export interface Placement {
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

export class TopicBook {
  readonly name: string;
  /** The entry at each offset of each partition. */
  readonly logs: (BookedRecord | "marker")[][];
  readonly writes: (Period & { readonly records: readonly BookedRecord[] })[] = [];
  placements: readonly Placement[] = [];

  constructor(name: string, partitions: number) {
    this.name = name;
    this.logs = Array.from({ length: partitions }, () => []);
  }

  get offsets(): number {
    return sum(this.logs.map((log) => log.length));
  }

  get records(): BookedRecord[] {
    return this.writes.flatMap(({ records }) => records);
  }
}

export class GroupBook {
  readonly name: string;
  readonly topic: TopicBook;
  readonly committed: number[];
  lastCommit: Period = { fromMs: 0, toMs: 0 };

  constructor(name: string, topic: TopicBook) {
    this.name = name;
    this.topic = topic;
    this.committed = topic.logs.map(() => 0);
  }

  /** By partition, in offsets. */
  get lags(): number[] {
    return this.topic.logs.map((log, partition) => log.length - this.committed[partition]!);
  }

  get lag(): number {
    return sum(this.lags);
  }
}

type LogEnds = ReadonlyMap<TopicBook, readonly number[]>;

/** A broker was killed, stopped or isolated. By `toMs`, a Kafka client had seen its partitions' new leaders. */
export interface Departure extends Period {
  readonly broker: number;
  readonly action: "kill" | "stop" | "isolate";
  readonly leaders: number;
  /** The log ends at both times. Its own replicas end between them. */
  readonly ends: readonly [LogEnds, LogEnds];
}

/** A broker is cut off from the other nodes, and still accepts writes to the partitions that it led. */
export interface Isolation {
  readonly broker: number;
  /** Those from before the isolation, which it still believes. */
  readonly placements: ReadonlyMap<TopicBook, readonly Placement[]>;
  readonly topic: TopicBook;
  readonly partition: number;
  /** It has acknowledged these, and no other broker has them. */
  readonly records: BookedRecord[];
}

/** The records of an isolation, which began at `offset`, were truncated in this period. */
export interface Discard extends Period, Omit<Isolation, "placements"> {
  readonly offset: number;
}

export class Books {
  readonly startedMs = Date.now();
  /** Has large and late records. */
  readonly orders: TopicBook;
  /** Is written in transactions. */
  readonly payments: TopicBook;
  /** Is compacted. */
  readonly profiles = new TopicBook("profiles", 1);
  /** Holds the jobs of the queue. */
  readonly emails = new TopicBook("emails", 1);
  /** Its consumer keeps running through every fault. */
  readonly shipping: GroupBook;
  /** These commit once, and never have members. */
  readonly idleGroups: readonly GroupBook[];
  readonly queue = {
    accepted: 0,
    released: 0,
    locked: [] as (Period & { readonly offset: number })[],
    lastError: { reason: "", offset: 0, fromMs: 0, toMs: 0 },
  };
  internalTopics: ReadonlyMap<string, readonly Placement[]> = new Map();
  brokers = [1, 2, 3];
  /** Is killed, stopped or isolated. */
  downBroker: number | null = null;
  isolation: Isolation | null = null;
  discard: Discard | null = null;
  /** The writes of the Kafka producer, which uses acks=1. All other writes use HTTP and acks=all. */
  readonly kafkaWrites: (Period & { readonly topic: TopicBook; readonly partition: number })[] = [];
  /** These records were written while a fault or an operation was in progress. */
  readonly writtenDuringSteps = new Set<BookedRecord>();
  lastDeparture: Departure | null = null;
  outage: Period | null = null;

  constructor(partitions: { readonly orders: number; readonly payments: number }) {
    this.orders = new TopicBook("orders", partitions.orders);
    this.payments = new TopicBook("payments", partitions.payments);
    this.shipping = new GroupBook("shipping", this.orders);
    this.idleGroups = [new GroupBook("audit", this.profiles), new GroupBook("billing", this.payments)];
  }

  get topics(): readonly TopicBook[] {
    return [this.emails, this.orders, this.payments, this.profiles];
  }

  get groups(): readonly GroupBook[] {
    return [...this.idleGroups, this.shipping];
  }

  /** Of the user's partitions. */
  get placements(): Placement[] {
    return this.topics.flatMap(({ placements }) => placements);
  }

  get internalPlacements(): Placement[] {
    return [...this.internalTopics.values()].flat();
  }

  get ends(): LogEnds {
    return new Map(this.topics.map((topic) => [topic, topic.logs.map((log) => log.length)]));
  }

  get openJobs(): number {
    return this.emails.offsets - this.queue.accepted;
  }

  get waitingJobs(): number {
    return this.openJobs - this.queue.released - this.queue.locked.length;
  }
}

export const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0);

export const ledBy = (placements: readonly Placement[], broker: number) =>
  placements.filter(({ leader }) => leader === broker).length;

export const underReplicated = (placements: readonly Placement[]) =>
  placements.filter(({ isr, replicas }) => isr.length < replicas.length).length;
