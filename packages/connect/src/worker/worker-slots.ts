/** This worker's slots: the partitions of the offsets topic that the worker group assigns to it (CN11, CN12). */
import type { Engine } from "@vitrine/kafka-client/engine";
import { Admin, Consumer, LATEST } from "@vitrine/kafka-client";
import type { Slots } from "../cluster/units.ts";

export interface WorkerSlotsOptions {
  readonly engine: Engine;
  readonly groupId: string;
  /** The static member id, so that a restarted worker regains its assignment immediately. */
  readonly workerId: string;
  readonly topic: string;
  readonly sessionTimeoutMs: number;
  /** Called when the assignment changes. Resolves when the work of revoked slots has stopped. */
  readonly changed: () => Promise<void>;
  readonly warn: (message: string) => void;
}

const ALIVE_MS = 1_000;
const AGAIN_MS = 1_000;
const COMMIT_EVERY_MS = 5_000;
const ENDS_MS = 5_000;

export class WorkerSlots implements Slots {
  readonly #options: WorkerSlotsOptions;
  readonly #alive: NodeJS.Timeout;
  /** Used only for its membership: it never polls, so it fetches nothing. */
  #consumer: Consumer;
  #slots: ReadonlySet<number> = new Set();
  #isMember = false;
  #isGroupTaken = false;
  #closed = false;
  /** The last logged reason for losing membership, so that retries do not repeat it. */
  #loggedReason = "";
  #committedAtMs = -Infinity;
  /** The last committed offset of each slot. */
  #committed: ReadonlyMap<number, number> = new Map();

  constructor(options: WorkerSlotsOptions) {
    this.#options = options;
    this.#consumer = this.#join();
    this.#alive = setInterval(() => {
      this.#consumer.keepAlive();
      if (performance.now() - this.#committedAtMs >= COMMIT_EVERY_MS) void this.#commit();
    }, ALIVE_MS);
  }

  get count(): number {
    return this.#options.engine.topic(this.#options.topic)?.partitions.length ?? 1;
  }

  has(slot: number): boolean {
    return this.#slots.has(slot);
  }

  /** Whether the worker has received an assignment. */
  get isMember(): boolean {
    return this.#isMember;
  }

  /** Whether the group's members use another protocol, as Apache Kafka's workers do. */
  get isGroupTaken(): boolean {
    return this.#isGroupTaken;
  }

  /** Leaves the group, so that other workers take over immediately. Stop all units first. */
  async close(): Promise<void> {
    this.#closed = true;
    clearInterval(this.#alive);
    await this.#consumer.close("the worker is shutting down");
  }

  /** Every worker reads the whole topic. These commits only prevent monitoring tools from reporting lag. */
  async #commit(): Promise<void> {
    this.#committedAtMs = performance.now();
    const { engine, topic: name } = this.#options;
    const topic = engine.topic(name);
    if (topic === undefined || this.#slots.size === 0) return;
    const consumer = this.#consumer;
    const query = {
      partitions: [...this.#slots],
      timestamp: LATEST,
      isolation: "uncommitted",
      timeoutMs: ENDS_MS,
    } as const;
    const ends = new Map<number, number>();
    for (const [slot, { offset, error }] of await new Admin(engine).listOffsets(topic, query))
      if (error === "NONE" && this.#committed.get(slot) !== offset) ends.set(slot, offset);
    const offsets = [...ends].map(([partition, offset]) => ({
      topic: name,
      partition,
      offset,
      leaderEpoch: -1,
      metadata: "",
    }));
    try {
      await consumer.commit(offsets);
      this.#committed = new Map([...this.#committed, ...ends]);
    } catch {
      // The next commit includes these offsets again.
    }
  }

  #join(): Consumer {
    const { engine, groupId, workerId, topic, sessionTimeoutMs, changed, warn } = this.#options;
    const consumer = new Consumer(engine, {
      groupId,
      instanceId: workerId,
      assignors: ["cooperative-sticky"],
      sessionTimeoutMs,
      heartbeatIntervalMs: Math.floor(sessionTimeoutMs / 3),
    });
    const without = (partitions: readonly { readonly partition: number }[]) => {
      const gone = new Set(partitions.map(({ partition }) => partition));
      this.#slots = new Set([...this.#slots].filter((slot) => !gone.has(slot)));
    };
    consumer.subscribe([topic], {
      onAssigned: (_added, partitions) => {
        this.#isMember = true;
        this.#isGroupTaken = false;
        this.#loggedReason = "";
        this.#slots = new Set(partitions.map(({ partition }) => partition));
        void changed();
      },
      onRevoked: (partitions) => {
        without(partitions);
        return changed();
      },
      onLost: (partitions, reason) => {
        if (!this.#closed) warn(`this worker has lost its assignment: ${reason}`);
        without(partitions);
        void changed();
      },
      onEnded: (error, reason) => {
        if (this.#closed) return;
        this.#isMember = false;
        this.#isGroupTaken = error === "INCONSISTENT_GROUP_PROTOCOL";
        this.#slots = new Set();
        void changed();
        if (reason !== this.#loggedReason) warn(`this worker is not a member of the group ${groupId}: ${reason}`);
        this.#loggedReason = reason;
        setTimeout(() => {
          if (!this.#closed) this.#consumer = this.#join();
        }, AGAIN_MS).unref();
      },
    });
    return consumer;
  }
}
