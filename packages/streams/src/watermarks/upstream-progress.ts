/** Turns the committed offsets of upstream tasks into the marks of the topics that they write (SM2 to SM5). */
import type { FlowGraph, SinkFlow } from "./flow-graph.ts";
import {
  earlierRound,
  holdKey,
  lastKey,
  type Mark,
  MarkQueue,
  NO_MARK,
  type Round,
  SEEN_KEY,
  WATERMARK_KEY,
  writtenKey,
} from "./marks.ts";

export interface CommittedInput {
  readonly offset: number;
  readonly streamTimeMs: number;
  readonly metadata: ReadonlyMap<string, number>;
}

/** The commits must have been read before the end offsets. */
export interface Observation {
  readonly startMs: number;
  readonly committed: (group: string, topic: string, partition: number) => CommittedInput | undefined;
  readonly endOffsets: Round["endOffsets"];
}

interface Writer {
  /** By offset, in the order of the sink's inputs. */
  readonly inputs: readonly MarkQueue[];
  /** By the writer's watermark. */
  readonly settled: MarkQueue;
  boundMs: number;
  changedInRound: number;
}

/** One writer in one round. */
interface WriterMark extends Mark {
  /** The time that two of its input records have reached, and the timestamp of the last one. */
  readonly writtenMs: number;
  readonly lastMs: number;
  /** Its own time can advance only with new input, and it holds records. */
  readonly waitsForInput: boolean;
}

/** How far a task that waits for input may fall behind before it is reported. */
const STALLED_MS = 60_000;
/** After this long without input, a single record is believed. */
const QUIET_MS = 2_000;

export class UpstreamProgress {
  readonly #graph: FlowGraph;
  /** By topic: the timestamps of its writers' last records, and since when they have had no others. */
  readonly #lastTimes = new Map<string, { readonly times: string; readonly sinceMs: number }>();
  readonly #writers = new Map<SinkFlow, { readonly isCircular: boolean; readonly byPartition: Writer[] }>();
  readonly #marks = new Map<string, Mark>();
  #round: Round | null = null;
  #committed: Observation["committed"] = () => undefined;

  constructor(graph: FlowGraph) {
    this.#graph = graph;
  }

  startRound({ startMs, committed, endOffsets }: Observation): Round {
    if (this.#round !== null) this.#round.nextStartMs = startMs;
    const number = (this.#round?.number ?? 0) + 1;
    this.#committed = committed;
    this.#marks.clear();
    return (this.#round = { number, startMs, nextStartMs: Infinity, endOffsets, writtenMs: new Map() });
  }

  /** It applies from the current round's end offsets on. */
  markOf(topic: string): Mark {
    if (!this.#marks.has(topic)) this.#marks.set(topic, this.#newMark(topic));
    return this.#marks.get(topic)!;
  }

  #newMark(topic: string): Mark {
    const round = this.#round!;
    const mark = { timeMs: Infinity, holdMs: Infinity, isStalled: false, passed: round as Round | null, isIdle: true };
    if (!this.#graph.isDerived(topic)) return mark;
    const sinks = this.#graph.sinksTo(topic);
    const writers = sinks.flatMap((sink) => {
      const length = Math.max(...sink.inputs.map((input) => round.endOffsets.get(input.topic)!.length));
      return Array.from({ length }, (_, partition) => this.#follow(sink, partition));
    });
    // A writer may be added later.
    if (writers.length === 0) return { ...mark, timeMs: -1 };
    const inputs = sinks.flatMap((sink) => sink.inputs.filter(({ keepsTime }) => keepsTime));
    const reachedMs = Math.max(
      this.#reachedMs(topic, writers),
      ...inputs.map((input) => round.writtenMs.get(input.topic) ?? -1),
    );
    round.writtenMs.set(topic, reachedMs);
    for (const { timeMs, holdMs, isStalled, passed, isIdle, lastMs, waitsForInput } of writers) {
      mark.holdMs = Math.min(mark.holdMs, holdMs);
      mark.isStalled ||= isStalled || (isIdle && waitsForInput && lastMs < reachedMs - STALLED_MS);
      mark.timeMs = Math.min(mark.timeMs, isIdle ? Math.max(timeMs, passed!.writtenMs.get(topic) ?? -1) : timeMs);
      mark.passed = earlierRound(mark.passed, passed);
      mark.isIdle &&= isIdle;
    }
    return mark;
  }

  /** One record with a wrong timestamp must not close the windows of every task while the others go on (SM4). */
  #reachedMs(topic: string, writers: readonly WriterMark[]): number {
    const { startMs } = this.#round!;
    const timesMs = writers.map(({ lastMs }) => lastMs).filter((lastMs) => lastMs >= 0);
    const times = timesMs.join();
    if (this.#lastTimes.get(topic)?.times !== times || writers.some(({ isIdle }) => !isIdle))
      this.#lastTimes.set(topic, { times, sinceMs: startMs });
    const [firstMs = -1, secondMs = firstMs] = timesMs.toSorted((a, b) => b - a);
    const isQuiet = startMs - this.#lastTimes.get(topic)!.sinceMs >= QUIET_MS;
    return Math.max(isQuiet ? firstMs : secondMs, ...writers.map(({ writtenMs }) => writtenMs));
  }

  #follow(sink: SinkFlow, partition: number): WriterMark {
    const round = this.#round!;
    const { isCircular, byPartition } = this.#writersOf(sink);
    const writer = (byPartition[partition] ??= newWriter(sink));
    let passed: Round | null = round;
    let boundMs = Infinity;
    let inputHoldMs = Infinity;
    let isStalled = false;
    let metadata: CommittedInput["metadata"] | undefined;
    for (const [index, { topic, keepsTime }] of sink.inputs.entries()) {
      const endOffset = round.endOffsets.get(topic)![partition];
      if (endOffset === undefined) continue;
      const committed = this.#committed(sink.group, topic, partition);
      writer.inputs[index]!.add(endOffset, this.markOf(topic));
      const mark = writer.inputs[index]!.at(committed?.offset ?? 0);
      passed = earlierRound(passed, mark.passed);
      if (this.#graph.isDerived(topic)) boundMs = Math.min(boundMs, keepsTime ? mark.timeMs : -1);
      if (this.#graph.isDerived(topic) && keepsTime) inputHoldMs = Math.min(inputHoldMs, mark.holdMs);
      isStalled ||= mark.isStalled;
      metadata ??= committed?.metadata;
    }
    const writtenMs = metadata?.get(writtenKey(sink.name)) ?? -1;
    const watermarkMs = isCircular ? Infinity : (metadata?.get(WATERMARK_KEY) ?? Infinity);
    boundMs = Math.min(boundMs, writtenMs, watermarkMs);
    if (boundMs !== writer.boundMs) Object.assign(writer, { boundMs, changedInRound: round.number });
    // Its watermark cannot pass what its own writers hold, however much it has seen.
    const seenMs = Math.min(metadata?.get(SEEN_KEY) ?? -1, inputHoldMs);
    // Consuming the input is not the same as having written its results: a final window or an unmatched join row waits
    // for the writer's own watermark. If the writer counted as idle before that, its readers' time could be raised past
    // those results, which would then be dropped as late. So a round is passed only once the watermark is there.
    writer.settled.add(seenMs, { ...NO_MARK, passed });
    ({ passed } = writer.settled.at(watermarkMs));
    const ownHoldMs = metadata?.get(holdKey(sink.name)) ?? Infinity;
    return {
      timeMs: boundMs,
      holdMs: Math.min(inputHoldMs, ownHoldMs),
      isStalled,
      passed,
      isIdle: passed !== null && passed.number > writer.changedInRound,
      writtenMs,
      lastMs: metadata?.get(lastKey(sink.name)) ?? writtenMs,
      waitsForInput: ownHoldMs < Infinity && metadata?.has(WATERMARK_KEY) !== true,
    };
  }

  #writersOf(sink: SinkFlow) {
    const { subtopology } = sink;
    if (!this.#writers.has(sink))
      this.#writers.set(sink, { isCircular: this.#graph.returnsTo(subtopology, sink.topic), byPartition: [] });
    return this.#writers.get(sink)!;
  }
}

function newWriter({ inputs }: SinkFlow): Writer {
  return { inputs: inputs.map(() => new MarkQueue()), settled: new MarkQueue(), boundMs: -1, changedInRound: 0 };
}
