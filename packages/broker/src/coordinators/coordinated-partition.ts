/**
 * A partition of a coordinator's topic that this broker leads, in one leader epoch, together with its coordinator state
 * machine. States:
 *
 *   loading : the log is being replayed; the high watermark must reach the log end offset at which leadership began
 *   active  : requests are handled; records wait in `queue` until the turn's inputs are done, then form one batch
 *   stopped : leadership moved or an append failed; all waiting requests have received an error
 */
import { FREE_BYTES_TO_COORDINATE } from "@vitrine/storage/log";
import { Offset, type ErrorName } from "@vitrine/core";
import { buildBatch, type RecordToWrite } from "@vitrine/protocol";
import { isBatchError, readBatchMetadata } from "@vitrine/protocol/batch";
import type { Partition } from "@vitrine/replication";
import { partitionLogKey } from "../replicas/partitions.ts";
import type { Runtime } from "../runtime/runtime.ts";
import type {
  DecisionContext,
  CoordinatorKind,
  CoordinatorMachine,
  BaseDecision,
  Token,
  TransactionMarker,
  TransactionProducer,
} from "./coordinator-machine.ts";
import { LogRewrite } from "./log-rewrite.ts";
import { Replay } from "./replay.ts";

/** The maximum batch size. A larger record is written in a batch of its own. */
const BATCH_BYTES = 512 << 10;

export interface CoordinatedPartitionOptions<
  Entry,
  Decision extends BaseDecision<Entry>,
  Machine extends CoordinatorMachine<Entry, Decision>,
> {
  readonly runtime: Runtime;
  readonly partition: Partition;
  readonly kind: CoordinatorKind<Entry, Decision, Machine>;
  /** The next deadline may have changed, or records may be queued. */
  readonly onChanged: () => void;
  /** Called with each decision, after its responses have been sent. */
  readonly onDecided: (decision: Decision) => void;
  /** Loading has finished. */
  readonly onActive: (recordCount: number) => void;
  /** Called after the state machine has processed a new high watermark. */
  readonly onCommitted: () => void;
  /** An append failed. The state machine is ahead of the log, so this instance must be discarded. */
  readonly onFailed: () => void;
}

/** Consecutive records that can share a batch, because they belong to the same transaction or to none. */
interface Run {
  readonly producer: TransactionProducer | null;
  readonly records: RecordToWrite[];
  bytes: number;
}

export class CoordinatedPartition<
  Entry,
  Decision extends BaseDecision<Entry>,
  Machine extends CoordinatorMachine<Entry, Decision>,
> {
  readonly partition: Partition;
  readonly leaderEpoch: number;
  readonly machine: Machine;
  readonly #options: CoordinatedPartitionOptions<Entry, Decision, Machine>;
  readonly #replay: Replay;
  readonly #rewrite: LogRewrite<Entry>;
  /** The reply callbacks of pending requests. The connections' in-flight limits bound their number. */
  readonly #replies = new Map<Token, (body: unknown) => void>();
  #queue: Entry[] = [];
  #lastToken: Token = 0;
  #state: "loading" | "active" | "stopped" = "loading";
  /** The number of replayed records; null until the replay has finished. */
  #replayed: number | null = null;
  readonly #loadEnd: Offset;

  constructor(options: CoordinatedPartitionOptions<Entry, Decision, Machine>) {
    const { runtime, partition, kind } = options;
    this.#options = options;
    this.partition = partition;
    this.leaderEpoch = partition.leaderEpoch;
    this.machine = kind.newMachine();
    this.#rewrite = new LogRewrite(this.machine);
    this.#loadEnd = partition.log.logEndOffset;
    const replay = (entry: Entry | null) => {
      if (entry !== null) this.machine.replay(entry);
    };
    this.#replay = new Replay({
      runtime,
      log: partition.log,
      endOffset: this.#loadEnd,
      label: kind.label,
      onRecord: (key, value, producer) => replay(kind.read(key, value, producer)),
      onMarker: (marker) => replay(kind.readMarker(marker)),
      onDone: (recordCount) => {
        this.#replayed = recordCount;
        this.#maybeActivate();
      },
    });
  }

  begin(): void {
    this.#replay.begin();
  }

  get isActive(): boolean {
    return this.#state === "active";
  }

  get hasQueued(): boolean {
    return this.#queue.length > 0;
  }

  /** Executes a command. Calls `reply` once, in this turn or a later one. */
  submit(
    decide: (machine: Machine, token: Token, context: DecisionContext) => Decision,
    reply: (body: unknown) => void,
  ): void {
    const token = ++this.#lastToken;
    this.#replies.set(token, reply);
    this.#execute(decide(this.machine, token, this.#context()));
  }

  /** Executes an operation that has no response. */
  execute(decide: (machine: Machine, context: DecisionContext) => Decision): void {
    this.#execute(decide(this.machine, this.#context()));
  }

  /**
   * The error that an append would get, or null. It is checked in advance, because a decision cannot be rolled back.
   */
  get writeError(): ErrorName | null {
    const { health } = this.#options.runtime.store;
    const { state } = this.partition;
    if (state.role !== "leader" || state.leaderEpoch !== this.leaderEpoch) return "NOT_LEADER_OR_FOLLOWER";
    if (health.state === "offline") return "KAFKA_STORAGE_ERROR";
    if (health.nearlyFull && health.freeBytes < FREE_BYTES_TO_COORDINATE) return "COORDINATOR_NOT_AVAILABLE";
    return state.isr.committed.length < state.minIsr ? "NOT_ENOUGH_REPLICAS" : null;
  }

  /** Returns the error with which the log would reject this producer's records, or null. Call it before `submit`. */
  checkProducer({ producerId, producerEpoch }: TransactionProducer): ErrorName | null {
    this.flush();
    const known = this.partition.log.producers.get(producerId);
    return known !== null && producerEpoch < known.producerEpoch ? "INVALID_PRODUCER_EPOCH" : null;
  }

  /** Returns the error with which the log would reject this marker, or null. */
  checkMarker(marker: TransactionMarker): ErrorName | null {
    this.flush();
    const checked = this.partition.log.producers.checkMarker(marker);
    return checked === "ok" ? null : checked;
  }

  onHighWatermark(): void {
    const { highWatermark } = this.partition.log;
    if (!this.isActive) return this.#maybeActivate();
    this.#execute(this.machine.advance(highWatermark, this.#context()));
    this.#options.onCommitted();
    this.#shortenLog(highWatermark);
  }

  tick(nowMs: number): void {
    if (this.#state === "loading") this.#replay.tick(nowMs);
    else if (this.isActive && this.nextDeadlineMs() <= nowMs) this.#execute(this.machine.tick(this.#context()));
  }

  nextDeadlineMs(): number {
    if (this.#state === "loading") return this.#replay.nextDeadlineMs;
    return (this.isActive ? this.machine.nextDeadlineMs() : null) ?? Infinity;
  }

  /** Finishes, starts or continues a rewrite of the log; see log-rewrite.ts. */
  #shortenLog(highWatermark: Offset): void {
    const { partition } = this;
    const { runtime } = this.#options;
    const startOffset = this.#rewrite.finish(highWatermark);
    if (startOffset !== null) {
      partition.deleteRecordsBefore(startOffset);
      runtime.touch(partitionLogKey(partition.topicId, partition.index));
      runtime.logger(
        "debug",
        `${partition.label}: rewrote all live records; the log now starts at offset ${startOffset}`,
      );
    }
    if (this.#rewrite.isDue(partition.log) && this.writeError === null) this.#rewrite.begin(this.#context().nextOffset);
    if (this.#rewrite.wantsTurn || this.#rewrite.hasUnsettled) runtime.enqueue(() => this.#rewritePiece());
  }

  #rewritePiece(): void {
    const isWanted = this.#rewrite.wantsTurn || this.#rewrite.hasUnsettled;
    if (!this.isActive || !isWanted) return;
    // The rewrite resumes when the high watermark next advances.
    if (this.writeError !== null) return;
    const piece = this.#rewrite.nextPiece(this.#context().nextOffset);
    for (const entry of piece) this.#queue.push(entry);
    // If nothing was left to write, the rewrite may be committed already. Deferred entries wait until their
    // transaction's marker is committed.
    if (piece.length > 0) this.#options.onChanged();
    else if (!this.#rewrite.hasUnsettled) this.#shortenLog(this.partition.log.highWatermark);
  }

  /** Appends the queued records to the log. */
  flush(): void {
    if (this.#queue.length === 0 || !this.isActive) return;
    const { runtime, kind, onFailed } = this.#options;
    const wallMs = runtime.clockGuard.stampMs();
    let run: Run | null = null;
    for (const entry of this.#queue.splice(0)) {
      const written = kind.write(entry);
      if (written.kind === "marker") {
        if ((run && !this.#append(run)) || !this.#appendMarker(written.marker)) return onFailed();
        run = null;
        continue;
      }
      const { key, value, producer } = written;
      const bytes = key.length + (value?.length ?? 0);
      if (run && (!isSameProducer(run.producer, producer) || run.bytes + bytes > BATCH_BYTES)) {
        if (!this.#append(run)) return onFailed();
        run = null;
      }
      run ??= { producer, records: [], bytes: 0 };
      run.records.push({ key, value, timestampMs: wallMs });
      run.bytes += bytes;
    }
    if (run && !this.#append(run)) onFailed();
  }

  stop(error: ErrorName): void {
    if (this.#state === "stopped") return;
    const wasActive = this.isActive;
    this.#state = "stopped";
    this.#replay.end();
    this.#queue = [];
    if (wasActive) this.#execute(this.machine.stop(error, this.#context()));
  }

  #maybeActivate(): void {
    if (this.#state !== "loading" || this.#replayed === null) return;
    if (this.partition.log.highWatermark < this.#loadEnd) return;
    this.#state = "active";
    this.#execute(this.machine.start(this.#context()));
    this.#options.onActive(this.#replayed);
    this.#shortenLog(this.partition.log.highWatermark);
  }

  #context(): DecisionContext & { readonly restoredMs: number } {
    const { runtime } = this.#options;
    const { wallMs, untrustedMs } = runtime.clockGuard.read();
    return {
      nowMs: runtime.nowMs,
      wallMs,
      untrustedMs,
      restoredMs: runtime.clockGuard.restoredMs,
      nextOffset: Offset(this.partition.log.logEndOffset + this.#queue.length),
      writeError: this.writeError,
      leaderEpoch: this.leaderEpoch,
    };
  }

  #append({ records, producer }: Run): boolean {
    const bytes = buildBatch(records, producer ? { ...producer, isTransactional: true } : {});
    const meta = readBatchMetadata(bytes);
    if (isBatchError(meta)) return false;
    const { partition, leaderEpoch: expectedLeaderEpoch } = this;
    const { nowMs } = this.#options.runtime;
    return this.#onAppend(partition.append({ bytes, meta, acks: -1, expectedLeaderEpoch, nowMs }));
  }

  #appendMarker(marker: TransactionMarker): boolean {
    return this.#onAppend(this.partition.appendMarker({ ...marker, nowMs: this.#options.runtime.nowMs }));
  }

  #onAppend({ ok }: { readonly ok: boolean }): boolean {
    const { topicId, index } = this.partition;
    if (ok) this.#options.runtime.touch(partitionLogKey(topicId, index));
    return ok;
  }

  #execute(decision: Decision): void {
    for (const entry of decision.records) this.#queue.push(entry);
    this.#options.onChanged();
    for (const { token, body } of decision.responses) {
      const reply = this.#replies.get(token);
      this.#replies.delete(token);
      reply?.(body);
    }
    this.#options.onDecided(decision);
  }
}

function isSameProducer(a: TransactionProducer | null, b: TransactionProducer | null): boolean {
  return a === b || (a?.producerId === b?.producerId && a?.producerEpoch === b?.producerEpoch);
}
