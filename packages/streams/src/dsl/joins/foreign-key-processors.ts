/** The processors of a foreign-key join (SJ13 to SJ17). */
import { countSettledNullKey } from "../../core/task-totals.ts";
import type { StreamRecord } from "../../api/record.ts";
import type { Serde } from "../../api/serde.ts";
import type { StoreBuilder } from "../../api/stores.ts";
import type { BuiltInProcessor, Operator } from "../../core/operator.ts";
import type { Change } from "../../core/state.ts";
import type { TaskState } from "../../core/task-state.ts";
import { type BinaryString, type Codec, codecOf } from "../../serdes/binary-string.ts";
import { syncResult, type UserFunction } from "../arguments.ts";
import type { TableView, ValueGetter } from "../context.ts";
import {
  hashOf,
  type Instruction,
  STALE_HASH,
  type Subscription,
  type SubscriptionResponse,
} from "./foreign-key-messages.ts";
import type { SubscriptionStore } from "./subscription-store.ts";

/** Forgetting a key costs at most one redundant subscription (SJ16). */
const CONFIRMED_KEYS_MAX = 10_000;

export interface JoinedTable {
  readonly view: TableView;
  readonly key: Serde<unknown>;
  readonly value: Serde<unknown>;
}

export interface ForeignKeyJoin {
  readonly left: JoinedTable;
  readonly right: JoinedTable;
  readonly extractor: UserFunction;
  readonly joiner: UserFunction;
  readonly isLeft: boolean;
  /** Without the application id. */
  readonly subscriptionTopic: string;
  readonly responseTopic: string;
  readonly subscriptions: StoreBuilder<SubscriptionStore>;
  /** The sender and the resolver are in the same task, but no edge connects them. */
  readonly senders: WeakMap<TaskState, SubscriptionSender>;
}

type Codecs = Record<"primaryKey" | "foreignKey" | "value" | "foreignValue", Codec<unknown>>;

/** Each type has a topic name of its own, as in Java, so that a Schema Registry keeps their subjects apart. */
function codecsOf({ left, right, subscriptionTopic, responseTopic }: ForeignKeyJoin, operator: Operator): Codecs {
  const topic = `${operator.applicationId}-${subscriptionTopic}`;
  return {
    primaryKey: codecOf(left.key, `${topic}-pk`, true),
    foreignKey: codecOf(right.key, `${topic}-fk`, true),
    value: codecOf(left.value, `${topic}-vh`, false),
    foreignValue: codecOf(right.value, `${operator.applicationId}-${responseTopic}`, false),
  };
}

/** A cache never emits a row that is inserted and deleted between flushes, though the join may have read it (SJ17). */
function flushCaches({ view }: JoinedTable, { task }: Operator): void {
  for (const name of view.stores) task.stores.get(name)?.flush();
}

type RecordOf<V> = StreamRecord<unknown, V>;

/** Turns the left table's changes into subscriptions. */
export class SubscriptionSender implements BuiltInProcessor<unknown, Change<unknown>, unknown, unknown> {
  readonly #join: ForeignKeyJoin;
  /** The keys whose latest subscription is certain to get a response. In a left join all are, so it stays empty. */
  readonly #confirmed = new Set<BinaryString>();
  #operator!: Operator;
  #codecs!: Codecs;
  #partition = 0;

  constructor(join: ForeignKeyJoin) {
    this.#join = join;
  }

  init(operator: Operator): void {
    this.#operator = operator;
    this.#codecs = codecsOf(this.#join, operator);
    this.#partition = Number(operator.taskId.split("_")[1]);
    this.#join.senders.set(operator.task, this);
  }

  process(record: RecordOf<Change<unknown>>, operator: Operator): void {
    const { newValue, oldValue, isLatest } = record.value;
    if (!isLatest) return operator.drop("late");
    if (record.key === null) return operator.drop("null_key");
    if (newValue === null && oldValue === null) return;
    const { foreignKey: codec, primaryKey: primaryCodec } = this.#codecs;
    const oldKey = this.#foreignKeyOf(record.key, oldValue);
    const newKey = this.#foreignKeyOf(record.key, newValue);
    const primaryKey = primaryCodec.encode(record.key)!;
    const hash = this.hashOf(newValue);
    this.#confirmed.delete(primaryKey);
    if (newKey === null && !this.#join.isLeft) {
      if (newValue !== null) {
        operator.drop("null_key");
        countSettledNullKey();
      }
      if (oldKey !== null) this.#send(record, oldKey, "unsubscribeAndRespond", primaryKey, hash);
      return;
    }
    const hasMoved = oldKey !== null && codec.encode(oldKey) !== codec.encode(newKey);
    if (hasMoved) this.#send(record, oldKey, "unsubscribe", primaryKey, hash);
    this.#send(record, newKey, hasMoved || this.#join.isLeft ? "subscribeAndRespond" : "subscribe", primaryKey, hash);
  }

  /**
   * Makes sure that a response to the row's current value will arrive (SJ16). Returns false if none can, because the
   * row has no result.
   */
  confirm(record: RecordOf<unknown>, value: unknown): boolean {
    const primaryKey = this.#codecs.primaryKey.encode(record.key)!;
    if (this.#confirmed.has(primaryKey)) return true;
    const foreignKey = this.#foreignKeyOf(record.key, value);
    if (foreignKey === null) return false;
    this.#send(record, foreignKey, "subscribeAndRespond", primaryKey, this.hashOf(value));
    return true;
  }

  hashOf(value: unknown): BinaryString | null {
    return value === null ? null : hashOf(this.#codecs.value.encode(value) ?? "");
  }

  #foreignKeyOf(key: unknown, value: unknown): unknown {
    const { extractor } = this.#join;
    return value === null ? null : syncResult(extractor(value, key), this.#operator);
  }

  #send(
    { timestampMs, headers }: RecordOf<unknown>,
    foreignKey: unknown,
    instruction: Instruction,
    primaryKey: BinaryString,
    hash: BinaryString | null,
  ): void {
    if (!this.#join.isLeft && instruction.endsWith("AndRespond")) {
      if (this.#confirmed.size === CONFIRMED_KEYS_MAX) this.#confirmed.clear();
      this.#confirmed.add(primaryKey);
    }
    const value: Subscription = { hash, instruction, primaryKey, primaryPartition: this.#partition };
    this.#operator.emit({ key: foreignKey, value, timestampMs, headers });
  }
}

/** Stores or deletes a subscription, in the foreign key's task. */
export function subscriptionReceiver(join: ForeignKeyJoin): BuiltInProcessor<unknown, Subscription, unknown, unknown> {
  let codecs: Codecs;
  let store: SubscriptionStore;
  return {
    init(operator) {
      codecs = codecsOf(join, operator);
      store = operator.getStateStore(join.subscriptions);
    },
    process(record, operator) {
      const { instruction, primaryKey } = record.value;
      const foreignKey = codecs.foreignKey.encode(record.key);
      if (foreignKey !== null) {
        flushCaches(join.right, operator);
        store.put(foreignKey, primaryKey, instruction.startsWith("subscribe") ? record.value : null);
      }
      operator.emit(record);
    },
  };
}

/** Responds to a subscription with the foreign row. */
export function subscriptionResponder(join: ForeignKeyJoin): BuiltInProcessor<unknown, Subscription, unknown, unknown> {
  let codecs: Codecs;
  let getter: ValueGetter;
  return {
    init(operator) {
      codecs = codecsOf(join, operator);
      getter = join.right.view.open(operator);
    },
    process({ key, value: { hash, instruction, primaryKey, primaryPartition }, timestampMs, headers }, operator) {
      const isUnsubscribe = instruction === "unsubscribe";
      if (isUnsubscribe && join.isLeft) return;
      const row = key === null ? null : getter.get(key);
      const isSubscribe = instruction.startsWith("subscribe");
      if (isSubscribe && !join.isLeft && (row?.value ?? null) === null) operator.drop("no_join_match");
      if (row === null && (isUnsubscribe || instruction === "subscribe")) return;
      const value: SubscriptionResponse = {
        hash: isUnsubscribe ? STALE_HASH : hash,
        foreignValue: isSubscribe ? codecs.foreignValue.encode(row?.value) : null,
        primaryPartition,
      };
      // The response that only ends a subscription (SJ15) must not advance the left task's stream time.
      if (row !== null && !isUnsubscribe) timestampMs = Math.max(timestampMs, row.timestampMs);
      operator.emit({ key: codecs.primaryKey.decode(primaryKey), value, timestampMs, headers });
    },
    close: () => getter.close?.(),
  };
}

/** Sends a change of the right table to the row's subscribers. */
export function subscriberNotifier(join: ForeignKeyJoin): BuiltInProcessor<unknown, Change<unknown>, unknown, unknown> {
  let codecs: Codecs;
  let store: SubscriptionStore;
  return {
    init(operator) {
      codecs = codecsOf(join, operator);
      store = operator.getStateStore(join.subscriptions);
    },
    process({ key, value: { newValue, isLatest }, timestampMs, headers }, operator) {
      const foreignKey = codecs.foreignKey.encode(key);
      if (foreignKey === null) return operator.drop("null_key");
      if (!isLatest) return operator.drop("late");
      let foreignValue: BinaryString | null | undefined;
      store.forEach(foreignKey, ({ hash, primaryKey, primaryPartition }) => {
        foreignValue ??= codecs.foreignValue.encode(newValue);
        const value: SubscriptionResponse = { hash, foreignValue, primaryPartition };
        operator.emit({ key: codecs.primaryKey.decode(primaryKey), value, timestampMs, headers });
      });
    },
  };
}

/** Joins a response with the left row, unless the row has changed since it subscribed. */
export function responseResolver(
  join: ForeignKeyJoin,
): BuiltInProcessor<unknown, SubscriptionResponse, unknown, unknown> {
  const { joiner, isLeft } = join;
  let codecs: Codecs;
  let getter: ValueGetter;
  return {
    init(operator) {
      codecs = codecsOf(join, operator);
      getter = join.left.view.open(operator);
    },
    process(record, operator) {
      const { key, timestampMs, headers } = record;
      const { hash, foreignValue } = record.value;
      const sender = join.senders.get(operator.task)!;
      const current = getter.get(key)?.value ?? null;
      let value: unknown = null;
      if (hash !== sender.hashOf(current)) {
        if (foreignValue !== null) return;
        flushCaches(join.left, operator);
        if (isLeft || sender.confirm(record, current)) return;
      } else if (current !== null && (isLeft || foreignValue !== null)) {
        const other = foreignValue === null ? null : codecs.foreignValue.decode(foreignValue);
        value = syncResult(joiner(current, other), operator);
      }
      operator.emit({ key, value, timestampMs, headers });
    },
    close: () => getter.close?.(),
  };
}
