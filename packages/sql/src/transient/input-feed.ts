/** Moves records from a reader to a task, and decides which of them the task may see yet. */
import type { InputQueue, InputRecord } from "@vitrine/streams/embedding";
import type { InputBatch, InputPartition, TopicReader } from "./topic-reader.ts";

export class InputFeed {
  readonly #reader: TopicReader;
  /** The task gets only the records that existed at the start. It begins this way if it must load tables. */
  #isBounded: boolean;
  /** Newer records that arrived meanwhile. Their partitions are paused. */
  readonly #held = new Map<InputPartition, InputRecord[]>();
  readonly #queues = new Map<InputPartition, InputQueue>();

  constructor(reader: TopicReader, { loadsTables }: { loadsTables: boolean }) {
    this.#reader = reader;
    this.#isBounded = loadsTables;
  }

  /** The records from before the start only build up state, and their results are not returned. */
  get isLoading(): boolean {
    return this.#isBounded;
  }

  get hasLag(): boolean {
    return this.#reader.inputs.some(({ topic, partition }) => this.lag(topic, partition) > 0);
  }

  readonly lag = (topic: string, partition: number): number => {
    const { position, endOffset, logEnd } = this.#reader.input(topic, partition);
    return Math.max(0, (this.#isBounded ? Math.min(endOffset, logEnd) : logEnd) - position);
  };

  add({ input, records }: InputBatch, queue: InputQueue): void {
    this.#queues.set(input, queue);
    const cut = this.#isBounded ? records.findIndex(({ offset }) => offset >= input.endOffset) : -1;
    queue.add(cut < 0 ? records : records.slice(0, cut), input.position);
    if (cut >= 0) this.#held.set(input, [...(this.#held.get(input) ?? []), ...records.slice(cut)]);
  }

  finishLoading(): void {
    this.#isBounded = false;
    for (const [input, records] of this.#held) this.#queues.get(input)!.add(records, input.position);
    this.#held.clear();
  }

  /** Call it when the task can process nothing: a partition that still has records waits for another one. */
  pauseWaitingInputs(): void {
    for (const [input, queue] of this.#queues) this.#reader.setPaused(input, queue.size > 0 || this.#held.has(input));
  }
}
