/** Writes dead letters as Vitrine's brokers do. Jobs are read again, so those in flight need not stay in memory. */
import type { Engine } from "@vitrine/kafka-client/engine";
import { fail, type Failure, findTopic, isBatchError, type ProducerRecord } from "@vitrine/kafka-client";
import { deadLetter, type DeadLetterOmission, type StoredRecord } from "@vitrine/protocol";
import { QUEUE_LIMITS } from "@vitrine/protocol/types";
import { produceCopies } from "../dead-letters/produce.ts";
import { FETCH_BYTES, fetchAt, RETRY_MS } from "../dead-letters/read.ts";
import { Batcher } from "../native/batcher.ts";
import { keyOf } from "../native/leader-call.ts";
import type { Delivery } from "./deliveries.ts";

interface Letter extends Pick<Delivery, "at" | "offset" | "deliveryCount"> {
  readonly deadLetterTopic: string;
  readonly reason: string;
}

export class DeadLetterWriter {
  readonly #engine: Engine;
  readonly #queue: string;
  readonly #batcher = new Batcher<Letter, Failure | undefined>(QUEUE_LIMITS.recordsMax, (letters) =>
    this.#write(letters),
  );

  constructor(engine: Engine, queue: string) {
    this.#engine = engine;
    this.#queue = queue;
  }

  /** Resolves when the dead letter is durable. */
  async write(letter: Letter): Promise<void> {
    const key = `${letter.deadLetterTopic}/${keyOf(letter.at.topicId, letter.at.partition)}`;
    const failure = await this.#batcher.submit(key, letter);
    if (failure !== undefined) fail(failure);
  }

  async #write(letters: readonly Letter[]): Promise<(Failure | undefined)[]> {
    const engine = this.#engine;
    const { at, deadLetterTopic } = letters[0]!;
    const [topic, destination] = await Promise.all([findTopic(engine, at.topic), findTopic(engine, deadLetterTopic)]);
    const spec = { groupId: this.#queue, topic: at.topic, partition: at.partition, timestampMs: Date.now() };
    const failures = new Map<Letter, Failure | undefined>();
    const send = async (some: readonly Letter[], originalOf: (letter: Letter) => StoredRecord | DeadLetterOmission) => {
      const records = some.map((letter): ProducerRecord => {
        const { key, value, headers = [] } = deadLetter(spec, letter, originalOf(letter));
        return { topic: deadLetterTopic, partition: at.partition % destination.partitions.length, key, value, headers };
      });
      const failed = await produceCopies(engine, records);
      for (const [index, letter] of some.entries()) failures.set(letter, failed.get(records[index]!));
    };

    for (const left = letters.toSorted((a, b) => a.offset - b.offset); left.length > 0;) {
      const read = { topic, partition: at.partition, offset: left[0]!.offset, bytes: FETCH_BYTES, retryMs: RETRY_MS };
      // The queue may deliver uncommitted records.
      const chunk = await fetchAt(engine, read, "uncommitted");
      const originals = new Map(chunk.records.map((record) => [record.offset, record]));
      const count = Math.max(1, left.filter(({ offset }) => offset < chunk.next.offset).length);
      const omission = isBatchError(chunk.error) ? "unreadable" : "removed";
      await send(left.splice(0, count), ({ offset }) => originals.get(offset) ?? omission);
    }
    const tooLarge = letters.filter((letter) => failures.get(letter)?.error === "MESSAGE_TOO_LARGE");
    if (tooLarge.length > 0) await send(tooLarge, () => "too_large");
    return letters.map((letter) => failures.get(letter));
  }
}
