import { formatCursor, rejectRequest, type SeekFrame, type SubRecordsFrame, WS_LIMITS } from "@vitrine/api";
import { Admin, EARLIEST, LATEST, type TailStart } from "@vitrine/kafka-client";
import { keyIdsOf, keyLimitOf } from "../../access/key-limit.ts";
import { withStoredKey } from "../../writing/keys/stored-key.ts";
import type { RequestContext } from "../../options.ts";
import type { LogBounds } from "../shared-tail/shared-tail.ts";
import type { Positions } from "../reader/reader-state.ts";
import { recordFilter } from "./record-filter.ts";
import { RecordFlow, type RecordSocket } from "./record-flow.ts";
import { RecordPump } from "./record-pump.ts";
import { startsOf } from "./tail-start.ts";

/** Log bounds are only for display, so a slow leader is left out. */
const BOUNDS_MS = 1_000;

interface OpenedTopic {
  readonly positions: Positions;
  readonly bounds: LogBounds | null;
}

/** A record subscription: one tail per topic, sharing one credit window. */
export class RecordSubscription extends RecordFlow<SubRecordsFrame> {
  /** Called once. */
  onClosed: (() => void) | null = null;
  #seek: SeekFrame | null = null;
  #searches: AbortController | undefined;

  /** Throws a ProblemError if the frame is invalid. The tails are opened by `open`. */
  constructor(frame: SubRecordsFrame, socket: RecordSocket, context: RequestContext) {
    super(frame, socket, context);
    if (frame.mode === "sample" && frame.max_rate === undefined) {
      const detail = "mode sample requires max_rate, in records per second";
      rejectRequest("invalid-frame", detail, { title: "Invalid subscription" });
    }
    startsOf(frame.topics, frame.from);
  }

  /** Opens the tails, sends the `subbed` frame, and starts the delivery. Rejects with a `ProblemError`. */
  async open(): Promise<void> {
    const starts = startsOf(this.frame.topics, this.frame.from);
    const opened = new Map<string, OpenedTopic>();
    this.watchAvailability();
    try {
      for (const [topic, start] of starts) opened.set(topic, await this.#openTopic(topic, start));
      checkPartitions(opened.values().reduce((sum, { positions }) => sum + positions.size, 0));
    } catch (error) {
      this.close();
      throw error;
    }
    const bounds = new Map<string, string[]>();
    for (const [topic, one] of opened)
      bounds.set(topic, await Promise.all([this.#bound(topic, one, "earliest"), this.#bound(topic, one, "latest")]));
    const keyIds = (this.frame.filter?.key === undefined ? this.frame.topics : []).flatMap((topic) => {
      const limit = keyLimitOf(this.context, "READ", topic);
      return limit === undefined ? [] : [[topic, keyIdsOf(limit)] as const];
    });
    if (this.isClosed) return;
    const subbed = {
      t: "subbed",
      id: this.id,
      start: this.#vectors((topic) => formatCursor(opened.get(topic)!.positions)),
      end: this.#vectors((topic) => bounds.get(topic)![1]!),
      log_start: this.#vectors((topic) => bounds.get(topic)![0]!),
      topic_ids: Object.fromEntries(Array.from(this.pumps, ([topic, { tail }]) => [topic, tail.topicId])),
      ...(keyIds.length > 0 && { key_ids: Object.fromEntries(keyIds) }),
    };
    this.socket.send(JSON.stringify(subbed));
    for (const pump of this.pumps.values()) pump.tail.start(pump);
    this.watchProgress();
  }

  readsPartition(_topic: string, partition: number): boolean {
    return this.frame.partitions?.includes(partition) ?? true;
  }

  async #openTopic(topic: string, start: TailStart): Promise<OpenedTopic> {
    const { partitions } = this.frame;
    const filter = await withStoredKey(this.context, topic, this.frame.filter);
    // The reader selects the keys, but a header has no index.
    const matches = filter?.header && recordFilter({ header: filter.header })!;
    // Only the search for the last records is long enough to be worth a signal.
    const signal = start.from === "last" && { signal: (this.#searches ??= new AbortController()).signal };
    const options = { topic, filter, matches, ...signal, ...(partitions && { partitions }) };
    const { reader, bounds } = await this.openTail(options, start);
    const pump = new RecordPump(reader, this, filter);
    this.pumps.set(topic, pump);
    // A seek may have arrived while the tail was being opened.
    if (this.#seek !== null) pump.seek(startsOf([topic], this.#seek.from).get(topic)!, this.#seek.gen);
    if (this.isClosed) this.close();
    return { positions: reader.positions(), bounds };
  }

  /** One value for the only topic, else an object by topic. */
  #vectors(of: (topic: string) => string): string | Record<string, string> {
    const pairs = Array.from(this.pumps.keys(), (topic) => [topic, of(topic)] as const);
    return this.frame.topics.length === 1 ? pairs[0]![1] : Object.fromEntries(pairs);
  }

  /** Throws a `ProblemError` if `from` is invalid. */
  seek(frame: SeekFrame): void {
    const starts = startsOf(this.frame.topics, frame.from);
    this.#seek = frame;
    for (const [topic, pump] of this.pumps) pump.seek(starts.get(topic)!, frame.gen);
  }

  override close(): void {
    if (!this.isClosed) this.onClosed?.();
    this.#searches?.abort();
    super.close();
  }

  /** The log start or end offsets of the partitions, without epochs. Never rejects. */
  async #bound(name: string, { positions, bounds }: OpenedTopic, end: keyof LogBounds): Promise<string> {
    const partitions = [...positions.keys()];
    if (bounds !== null) return formatCursor(new Map(partitions.map((at) => [at, bounds[end].get(at)!])));
    const { engine } = this.context;
    const topic = engine.topic(name);
    if (topic === undefined) return "";
    const { isolation = "committed" } = this.frame;
    const request = { partitions, isolation, timestamp: end === "latest" ? LATEST : EARLIEST, timeoutMs: BOUNDS_MS };
    const known = [...(await new Admin(engine).listOffsets(topic, request))].filter(([, { offset }]) => offset >= 0);
    return formatCursor(new Map(known.map(([partition, { offset }]) => [partition, { offset, epoch: -1 }])));
  }
}

function checkPartitions(partitions: number): void {
  if (partitions <= WS_LIMITS.partitions) return;
  const detail =
    `the subscription covers ${partitions} partitions, but the limit is ${WS_LIMITS.partitions}; select fewer ` +
    "topics or partitions";
  rejectRequest("too-many-partitions", detail);
}
