/** Applies the new records of a small topic of keyed text to a state, on request and without a group. */
import type { Engine, TopicInfo } from "@vitrine/kafka-client/engine";
import { fail } from "../failure.ts";
import { fetchFromLeader } from "./fetch-leader.ts";
import { unreadable } from "./read-failures.ts";
import { startPositions } from "./start-position.ts";

const TIMEOUT_MS = 2_000;
const TERMS = { waitMs: 0, bytes: 1 << 20, recordsMax: 5_000, isolation: "uncommitted" } as const;
const UTF8 = new TextDecoder();

interface ReplayedState {
  apply(key: string, value: string | null, timestampMs: number): void;
}

export class TopicReplay<State extends ReplayedState> {
  readonly #offsets = new Map<number, number>();
  #topicId: TopicInfo["topicId"] | null = null;
  #state: State;
  readonly #create: () => State;

  /** `create` is called again when the topic was recreated, or has lost records that were not read yet. */
  constructor(create: () => State) {
    this.#create = create;
    this.#state = create();
  }

  /** Resolves at the end offsets that the topic had at the call. Calls must not overlap. */
  async read(engine: Engine, topic: TopicInfo, closing: AbortSignal): Promise<State> {
    const partitions = topic.partitions.map(({ partition }) => partition);
    const query = { topic, partitions, isolation: TERMS.isolation };
    const offsetsAt = (from: "earliest" | "latest") =>
      startPositions(engine, { ...query, start: { from }, deadline: performance.now() + TIMEOUT_MS });
    if (topic.topicId !== this.#topicId) {
      this.#state = this.#create();
      this.#offsets.clear();
      for (const [partition, { offset }] of await offsetsAt("earliest")) this.#offsets.set(partition, offset);
      this.#topicId = topic.topicId;
    }
    const ends = await offsetsAt("latest");
    for (const { partition, leader } of topic.partitions) {
      let offset = this.#offsets.get(partition) ?? 0;
      while (offset < ends.get(partition)!.offset && !closing.aborted) {
        const positions = new Map([[partition, { offset, epoch: -1 }]]);
        const outcome = await fetchFromLeader(engine, { ...TERMS, leader: leader ?? -1, topic, positions });
        const chunk = outcome.ok ? outcome.chunks[0] : undefined;
        const error = outcome.ok ? (chunk?.error ?? "LEADER_NOT_AVAILABLE") : outcome.reason;
        if (error === "OFFSET_OUT_OF_RANGE") this.#topicId = null;
        if (chunk === undefined || error !== "NONE") fail(unreadable(engine, topic.name, partition, error));
        for (const { key, value, timestampMs } of chunk.records)
          if (key !== null) this.#state.apply(UTF8.decode(key), value && UTF8.decode(value), timestampMs);
        if (chunk.next.offset <= offset) break;
        offset = chunk.next.offset;
        this.#offsets.set(partition, offset);
      }
    }
    return this.#state;
  }
}
