/** Counts the records that each client appends to each topic, for the data-flow graph (FW1 to FW3 in monitoring). */
import { detachedPrefix, type WriterReport } from "@vitrine/core";
import { tagJson, type UnknownTag, WRITER_TAG } from "@vitrine/protocol/types";

export const WRITERS_MAX = 5_000;
/** Keeps the short-lived clients of one topic from using all entries. */
export const WRITERS_PER_TOPIC_MAX = 100;
/** Keeps HTTP writers, which choose their own names, from using the entries of a topic's Kafka clients. */
const AGENTS_PER_CLIENT_MAX = 20;
const NAME_CHARS_MAX = 128;
const TAG_BYTES_MAX = 64 << 10;
const IDLE_MS = 15 * 60_000;
/** Applies while other clients are waiting for an entry. */
const CROWDED_IDLE_MS = 10_000;
/** Several producers may share a client id, so one correct batch does not show that the timestamps were fixed. */
const CORRECTED_MS = 10_000;

const cut = (name: string) => name.slice(0, NAME_CHARS_MAX);
const stored = (name: string) => detachedPrefix(name, NAME_CHARS_MAX);

interface Writer extends WriterReport {
  records: number;
  lastWriteMs: number;
  secondsTimestamp?: number | null;
  secondsWriteMs?: number;
}

interface TopicEntry {
  /** One writer for each user and agent of the client id. */
  readonly byClientId: Map<string, Writer[]>;
  count: number;
  overflow: Writer | null;
}

/**
 * Divides a batch among the writers that its tag names. Any client can send the tag, so it cannot change the total. The
 * HTTP API sends acks=0 as 1, so a third element has the acks that the writer chose.
 */
export function recordsByAgent(batch: { readonly unknownTags?: readonly UnknownTag[] }, total: number) {
  const named = batch.unknownTags?.every(({ data }) => data.length <= TAG_BYTES_MAX) && tagJson(batch, WRITER_TAG);
  const shares: [agent: string, records: number, acks?: 0][] = [];
  let rest = total;
  for (const pair of Array.isArray(named) ? named.slice(0, WRITERS_PER_TOPIC_MAX) : []) {
    const [agent, records, acks]: unknown[] = Array.isArray(pair) ? pair : [];
    if (typeof agent !== "string" || typeof records !== "number" || records < 1 || records > rest) break;
    shares.push(acks === 0 ? [agent, records, acks] : [agent, records]);
    rest -= records;
  }
  if (rest > 0) shares.push(["", rest]);
  return shares;
}

export class TopicWriters {
  readonly #topics = new Map<string, TopicEntry>();
  #count = 0;
  #nextId = 0;
  #wasFull = false;

  /** Runs for every batch, so it builds no key and allocates nothing for a known client. */
  add(
    topic: string,
    clientId: string,
    user: string,
    records: number,
    nowMs: number,
    agent = "",
    secondsTimestamp: number | null = null,
  ): void {
    const writer = this.#writerOf(topic, cut(clientId), cut(user), cut(agent));
    writer.records += records;
    writer.lastWriteMs = nowMs;
    if (secondsTimestamp !== null) Object.assign(writer, { secondsTimestamp, secondsWriteMs: nowMs });
    else if (nowMs - (writer.secondsWriteMs ?? nowMs) >= CORRECTED_MS) writer.secondsTimestamp = null;
  }

  forget(topic: string): void {
    this.#count -= this.#topics.get(topic)?.count ?? 0;
    this.#topics.delete(topic);
  }

  /** Removes idle writers and returns the others, whose counters continue to change. */
  report(nowMs: number): readonly WriterReport[] {
    const reports: Writer[] = [];
    for (const [topic, entry] of this.#topics) {
      const overflowAgeMs = nowMs - (entry.overflow?.lastWriteMs ?? -Infinity);
      const idleMs = this.#wasFull || overflowAgeMs < CROWDED_IDLE_MS ? CROWDED_IDLE_MS : IDLE_MS;
      for (const [clientId, writers] of entry.byClientId) {
        for (let at = writers.length - 1; at >= 0; at--) {
          if (nowMs - writers[at]!.lastWriteMs < idleMs) continue;
          writers.splice(at, 1);
          entry.count--;
          this.#count--;
        }
        if (writers.length === 0) entry.byClientId.delete(clientId);
        reports.push(...writers);
      }
      if (overflowAgeMs >= IDLE_MS) entry.overflow = null;
      if (entry.overflow !== null) reports.push(entry.overflow);
      else if (entry.count === 0) this.#topics.delete(topic);
    }
    this.#wasFull = false;
    return reports;
  }

  #writerOf(topic: string, clientId: string, user: string, agent: string): Writer {
    const entry = this.#topics.getOrInsertComputed(topic, () => ({ byClientId: new Map(), count: 0, overflow: null }));
    const writers = entry.byClientId.get(clientId);
    if (writers !== undefined)
      for (const writer of writers) if (writer.user === user && writer.agent === agent) return writer;
    if (agent !== "" && (writers?.length ?? 0) >= AGENTS_PER_CLIENT_MAX)
      return this.#writerOf(topic, clientId, user, "");
    const isFull = this.#count >= WRITERS_MAX;
    this.#wasFull ||= isFull;
    if (isFull || entry.count >= WRITERS_PER_TOPIC_MAX) return (entry.overflow ??= this.#create(topic, null, ""));
    const storedId = stored(clientId);
    const writer = this.#create(topic, storedId, stored(user), stored(agent));
    entry.byClientId.set(storedId, writers?.concat(writer) ?? [writer]);
    entry.count++;
    this.#count++;
    return writer;
  }

  #create(topic: string, clientId: string | null, user: string, agent = ""): Writer {
    return { id: this.#nextId++, topic, clientId, user, agent, records: 0, lastWriteMs: 0 };
  }
}
