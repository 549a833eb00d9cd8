/** The sides and the view of a primary-key table-table join (SJ11, SJ12, SJ18). */
import type { Header, RecordMetadata, StreamRecord } from "../../api/record.ts";
import type { Serde } from "../../api/serde.ts";
import type { BuiltInProcessor, Operator } from "../../core/operator.ts";
import type { Change } from "../../core/state.ts";
import type { TaskState } from "../../core/task-state.ts";
import { type BinaryString, type Codec, codecOf } from "../../serdes/binary-string.ts";
import { syncResult, type UserFunction } from "../arguments.ts";
import type { TableView, ValueGetter } from "../context.ts";

/** With this many deferred keys, the task requests a commit, whose flush joins them. */
const DEFERRED_KEYS_MAX = 10_000;

/** A join as one of its tables sees it. */
export interface TableJoinSide {
  readonly other: TableView;
  /** Whether this table's rows, and the other's, have a result without a partner. */
  readonly isOuter: boolean;
  readonly isOtherOuter: boolean;
  readonly joiner: UserFunction;
}

export interface TableJoin {
  readonly key: Serde<unknown>;
  /** Whether one update of a table upstream can reach both sides. */
  readonly hasSharedInput: boolean;
  /** Set while the topology is built. */
  sendsOldValues: boolean;
  readonly deferred: WeakMap<TaskState, DeferredKeys>;
}

/** A key's net changes since it was deferred. `own` is that of `joiner`, which received the last one. */
interface DeferredKey {
  readonly joiner: TableJoiner;
  readonly own: Change<unknown>;
  readonly other: Change<unknown> | null;
  readonly key: unknown;
  readonly source: RecordMetadata | null;
  readonly timestampMs: number;
  readonly headers: readonly Header[];
}

/** What both sides of a join share in a task. */
interface DeferredKeys {
  readonly codec: Codec<unknown>;
  /** In the order of their last changes. */
  readonly keys: Map<BinaryString, DeferredKey>;
}

function isDeferred({ codec, keys }: DeferredKeys, key: unknown): boolean {
  return keys.size > 0 && keys.has(codec.encode(key)!);
}

function resultOf(side: TableJoinSide, value: unknown, otherValue: unknown, operator: Operator): unknown {
  const { isOuter, isOtherOuter, joiner } = side;
  const hasResult = value === null ? otherValue !== null && isOtherOuter : otherValue !== null || isOuter;
  return hasResult ? syncResult(joiner(value, otherValue), operator) : null;
}

export class TableJoiner implements BuiltInProcessor<unknown, Change<unknown>, unknown, unknown> {
  readonly #join: TableJoin;
  readonly #side: TableJoinSide;
  #operator!: Operator;
  #getter!: ValueGetter;
  #deferred!: DeferredKeys;

  constructor(join: TableJoin, side: TableJoinSide) {
    this.#join = join;
    this.#side = side;
  }

  init(operator: Operator): void {
    const { task, applicationId } = operator;
    const { deferred, key } = this.#join;
    this.#operator = operator;
    this.#getter = this.#side.other.open(operator);
    if (!deferred.has(task)) {
      // An existing topic, so that a Schema Registry gets no further subject.
      const topic = `${applicationId}-${this.#side.other.stores[0]}-changelog`;
      deferred.set(task, { codec: codecOf(key, topic, true), keys: new Map() });
      operator.onFlushed(() => this.#joinDeferred());
    }
    this.#deferred = deferred.get(task)!;
  }

  process(record: StreamRecord<unknown, Change<unknown>>, operator: Operator): void {
    const { key, value: change } = record;
    if (key === null) return operator.drop("null_key");
    if (!change.isLatest) return operator.drop("late");
    const { cursor } = operator.task;
    cursor.hasReadAhead = false;
    const other = this.#getter.get(key);
    const timestampMs = Math.max(record.timestampMs, other?.timestampMs ?? 0);
    if (cursor.hasReadAhead || this.#join.hasSharedInput || isDeferred(this.#deferred, key))
      this.#defer(record, timestampMs);
    else this.#emitChange(key, change, other?.value ?? null, timestampMs, record.headers);
  }

  close(): void {
    this.#getter.close?.();
  }

  #emitChange(key: unknown, change: Change<unknown>, other: unknown, timestampMs: number, headers: readonly Header[]) {
    const side = this.#side;
    const operator = this.#operator;
    if (other === null) {
      if (!side.isOuter && !side.isOtherOuter && change.newValue !== null) operator.drop("no_join_match");
      if (!side.isOuter || (change.newValue === null && change.oldValue === null)) return;
    }
    const newValue = resultOf(side, change.newValue, other, operator);
    const oldValue = this.#join.sendsOldValues ? resultOf(side, change.oldValue, other, operator) : null;
    operator.emit({ key, value: { newValue, oldValue, isLatest: true }, timestampMs, headers });
  }

  #defer({ key, value: change, headers }: StreamRecord<unknown, Change<unknown>>, timestampMs: number): void {
    const { codec, keys } = this.#deferred;
    const bytes = codec.encode(key)!;
    const previous = keys.get(bytes);
    const [first, other = null] =
      previous?.joiner === this ? [previous.own, previous.other] : [previous?.other, previous?.own];
    const own = { newValue: change.newValue, oldValue: (first ?? change).oldValue, isLatest: true };
    keys.delete(bytes);
    keys.set(bytes, { joiner: this, own, other, key, source: this.#operator.recordMetadata(), timestampMs, headers });
    if (keys.size >= DEFERRED_KEYS_MAX) this.#operator.commit();
  }

  #joinDeferred(): boolean {
    const { keys } = this.#deferred;
    if (keys.size === 0) return false;
    for (const [bytes, entry] of keys) {
      const { joiner, key, own: value, source, timestampMs, headers } = entry;
      const operator = joiner.#operator;
      keys.delete(bytes);
      operator.task.at(source, timestampMs, headers, () => {
        try {
          joiner.#emitDeferred(entry);
        } catch (error) {
          operator.task.handleError("processing", operator, error, { key, value, timestampMs, headers });
        }
      });
    }
    return true;
  }

  #emitDeferred({ key, own, other, timestampMs, headers }: DeferredKey): void {
    if (other === null) return this.#emitChange(key, own, this.#getter.get(key)?.value ?? null, timestampMs, headers);
    const side = this.#side;
    const operator = this.#operator;
    const newValue = resultOf(side, own.newValue, other.newValue, operator);
    const oldValue = this.#join.sendsOldValues ? resultOf(side, own.oldValue, other.oldValue, operator) : null;
    operator.emit({ key, value: { newValue, oldValue, isLatest: true }, timestampMs, headers });
  }
}

/** Computes a row of a join that has no store from the rows of its tables. */
export function joinedView(join: TableJoin, own: TableView, side: TableJoinSide): TableView {
  return {
    stores: [...new Set([...own.stores, ...side.other.stores])],
    historyRetentionMs: null,
    open(operator) {
      const getter = own.open(operator);
      const otherGetter = side.other.open(operator);
      return {
        get(key) {
          const deferred = join.deferred.get(operator.task);
          if (deferred !== undefined && isDeferred(deferred, key)) operator.task.cursor.hasReadAhead = true;
          const row = getter.get(key);
          if (row === null && !side.isOtherOuter) return null;
          const other = otherGetter.get(key);
          const value = resultOf(side, row?.value ?? null, other?.value ?? null, operator);
          return value === null
            ? null
            : { value, timestampMs: Math.max(row?.timestampMs ?? 0, other?.timestampMs ?? 0) };
        },
        close() {
          getter.close?.();
          otherGetter.close?.();
        },
      };
    },
  };
}
