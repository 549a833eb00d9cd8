/** A partition with conditional writes, and pages whose requests, responses and records a test delivers one by one. */
import type { Problem } from "@vitrine/api";
import {
  type ConnectionStatus,
  type ConsumerRecord,
  latestStore,
  type LatestOptions,
  type LatestStoreOptions,
  type OnRecords,
  type ProducerRecord,
  type RecordsClient,
  type SubscribeOptions,
} from "../src/browser.ts";
import { ACTIVITY, activityOf } from "../src/client-activity.ts";
import { ProblemError } from "../src/problem-error.ts";
import { problem, tick } from "./scripted-network.ts";

export class ModelTopic<Value> {
  /** Undefined where a record was removed. */
  log: (ConsumerRecord<Value> | undefined)[] = [];
  /** While another producer's transaction is open: the offset at which loads and subscriptions stop. */
  stableOffset: number | undefined;

  get readableEnd(): number {
    return this.stableOffset ?? this.log.length;
  }

  append(key: string, value: unknown, fields: object = {}): ConsumerRecord<Value> {
    const [offset, text] = [this.log.length, value === null ? null : JSON.stringify(value)];
    const version = `0.${offset}.0.abcdef`;
    const record = { topic: "a", key, value, text, encoding: "json", partition: 0, offset, version };
    return (this.log[offset] = { ...record, ...fields } as ConsumerRecord<Value>);
  }

  /** The key's value in the log before `end`. */
  last(key: string, end = Infinity): ConsumerRecord<Value> | undefined {
    const record = this.log.findLast((one) => one?.key === key && one.offset < end);
    return record?.text ? record : undefined;
  }

  compact(): void {
    this.log = this.log.map((record) => (record && this.last(record.key!) === record ? record : undefined));
  }
}

interface Reader<Value> {
  offset: number;
  /** What the subscription last reported. */
  staleReason: "loading" | "transaction" | null;
  readonly onRecords: OnRecords<Value>;
  readonly options: SubscribeOptions;
}

export class ModelPage<Value> {
  readonly store;
  readonly requests: ({ record: ProducerRecord } & PromiseWithResolvers<unknown>)[] = [];
  readonly responses: (() => void)[] = [];
  readonly readers: Reader<Value>[] = [];
  /** The calls of `latest()`: the key of a read, or `load`. */
  readonly lookups: string[] = [];
  /** With true, the result of a key's read waits in `responses`. */
  delaysReads = false;
  changes = activityOf({}).changes;
  readonly #statusListeners = new Set<ModelPage<Value>["setStatus"]>();
  readonly #topic: ModelTopic<Value>;
  readonly #client: RecordsClient;

  constructor(topic: ModelTopic<Value>, options: LatestStoreOptions<Value> = {}) {
    this.#topic = topic;
    const client = {
      [ACTIVITY]: () => ({ changes: this.changes, contactMs: 0 }),
      onStatus: (listener: typeof this.setStatus) => {
        this.#statusListeners.add(listener);
        listener({ state: "live" });
        return () => this.#statusListeners.delete(listener);
      },
      latest: (_name: string, query: LatestOptions) => this.#latest(query),
      produce: (_name: string, record: ProducerRecord) => {
        this.requests.push({ record, ...Promise.withResolvers() });
        return this.requests.at(-1)!.promise;
      },
      subscribe: (_names: string[], onRecords: OnRecords<Value>, options: SubscribeOptions) => {
        // A probe.
        if (options.from === "latest") return { close() {} };
        const offset = Number(/0:(\d+)/.exec(JSON.stringify(options.from))?.[1] ?? 0);
        const reader: Reader<Value> = { offset, staleReason: "loading", onRecords, options };
        this.readers.push(reader);
        const close = () => this.readers.splice(this.readers.indexOf(reader), 1);
        return { cursor: () => `0:${reader.offset}~abcdef`, close };
      },
    };
    this.#client = client as unknown as RecordsClient;
    this.store = this.newStore(options);
  }

  get reader(): Reader<Value> | undefined {
    return this.readers[0];
  }

  /** Another store of the same client. */
  newStore(options: LatestStoreOptions<Value> = {}) {
    return latestStore<Value>(this.#client, "a", { onError() {}, ...options });
  }

  setStatus(status: Pick<ConnectionStatus, "state">): void {
    for (const listener of this.#statusListeners) listener(status);
  }

  async #latest(query: LatestOptions) {
    const isRead = query.filter?.key !== undefined;
    const end = isRead ? this.#topic.log.length : this.#topic.readableEnd;
    const records = this.#topic.log.filter(
      (record) => record && isSelected(record, query) && this.#topic.last(record.key!, end) === record,
    );
    this.lookups.push(isRead ? query.filter!.key! : "load");
    if (isRead && this.delaysReads) await new Promise<void>((resolve) => this.responses.push(resolve));
    return { records, cursor: `0:${end}~abcdef` };
  }

  shown(key = "k"): Value | undefined {
    return this.store.getSnapshot().values.get(key);
  }

  /** Decides the oldest request. With a failure, it is stored only if `mayStore`. */
  serve(failure?: Problem, mayStore = !failure): void {
    const request = this.requests.shift();
    if (!request) return;
    const { key, value, ifMatch, ifNoneMatch } = request.record;
    const current = this.#topic.last(key!)?.version ?? null;
    const holds = ifNoneMatch ? current === null : !ifMatch || ifMatch === current;
    const record = holds && mayStore && this.#topic.append(key!, value);
    this.responses.push(() =>
      record && !failure
        ? request.resolve([{ partition: 0, lastOffset: record.offset, version: record.version }])
        : request.reject(new ProblemError(failure ?? problem(412, "conflict", { current_version: current }))),
    );
  }

  respond(at = 0): Promise<unknown> {
    this.responses.splice(at, 1)[0]?.();
    return tick();
  }

  deliver(count = Infinity, readers: readonly Reader<Value>[] = this.readers): Promise<unknown> {
    const { log, readableEnd } = this.#topic;
    for (const reader of readers.slice()) {
      const passed = log.slice(reader.offset, Math.min(readableEnd, reader.offset + count));
      const records = passed.filter((record) => record !== undefined).filter((one) => isSelected(one, reader.options));
      reader.offset += passed.length;
      if (records.length > 0) void reader.onRecords(records, { cursor: `0:${reader.offset}~abcdef` });
      if (reader.offset < readableEnd) continue;
      if (reader.staleReason === "loading") reader.options.onCaughtUp!("a");
      // Catching up can end the subscription.
      if (this.readers.includes(reader)) report(reader, readableEnd < log.length ? "transaction" : null);
    }
    return tick();
  }

  /** The stores are not current until all records have been delivered. */
  reconnect(): void {
    this.setStatus({ state: "waiting" });
    for (const reader of this.readers) report(reader, "loading");
    this.setStatus({ state: "live" });
  }

  async roundTrip(failure?: Problem): Promise<void> {
    await tick();
    this.serve(failure);
    await this.respond();
    await this.deliver();
  }
}

function isSelected({ key }: ConsumerRecord, { filter }: LatestOptions): boolean {
  return key === (filter?.key ?? key);
}

function report<Value>(reader: Reader<Value>, staleReason: Reader<Value>["staleReason"]): void {
  reader.staleReason = staleReason;
  reader.options.onStaleReason?.(staleReason);
}
