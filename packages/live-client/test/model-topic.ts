/** A partition with conditional writes, and pages whose requests, responses and records a test delivers one by one. */
import type { Problem } from "@vitrine/api";
import {
  type ConnectionStatus,
  type ConsumerRecord,
  latestStore,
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

  append(key: string, value: unknown, fields: object = {}): ConsumerRecord<Value> {
    const [offset, text] = [this.log.length, value === null ? null : JSON.stringify(value)];
    const record = { key, value, text, encoding: "json", partition: 0, offset, version: `0.${offset}.0.abcdef` };
    return (this.log[offset] = { ...record, ...fields } as ConsumerRecord<Value>);
  }

  last(key: string): ConsumerRecord<Value> | undefined {
    const record = this.log.findLast((one) => one?.key === key);
    return record?.text ? record : undefined;
  }

  compact(): void {
    this.log = this.log.map((record) => (record && this.last(record.key!) === record ? record : undefined));
  }
}

export class ModelPage<Value> {
  readonly store;
  readonly requests: ({ record: ProducerRecord } & PromiseWithResolvers<unknown>)[] = [];
  readonly responses: (() => void)[] = [];
  reader: { offset: number; onRecords: OnRecords<Value>; options: SubscribeOptions } | undefined;
  changes = activityOf({}).changes;
  setStatus = (_status: Pick<ConnectionStatus, "state">) => {};
  readonly #topic: ModelTopic<Value>;

  constructor(topic: ModelTopic<Value>, options: LatestStoreOptions<Value> = {}) {
    this.#topic = topic;
    const client = {
      [ACTIVITY]: () => ({ changes: this.changes, contactMs: 0 }),
      onStatus: (listener: typeof this.setStatus) => {
        (this.setStatus = listener)({ state: "live" });
        return () => {};
      },
      latest: async () => ({
        records: topic.log.filter((record) => record && topic.last(record.key!) === record),
        cursor: `0:${topic.log.length}~abcdef`,
      }),
      produce: (_name: string, record: ProducerRecord) => {
        this.requests.push({ record, ...Promise.withResolvers() });
        return this.requests.at(-1)!.promise;
      },
      subscribe: (_names: string[], onRecords: OnRecords<Value>, options: SubscribeOptions) => {
        // A probe.
        if (options.from === "latest") return { close() {} };
        const reader = { offset: Number(/0:(\d+)/.exec(JSON.stringify(options.from))?.[1] ?? 0), onRecords, options };
        this.reader = reader;
        return { cursor: () => `0:${reader.offset}~abcdef`, close: () => (this.reader = undefined) };
      },
    };
    this.store = latestStore<Value>(client as unknown as RecordsClient, "a", { onError() {}, ...options });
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

  deliver(count = Infinity): Promise<unknown> {
    const { reader } = this;
    if (!reader) return tick();
    const passed = this.#topic.log.slice(reader.offset, reader.offset + count);
    const records = passed.filter((record) => record !== undefined);
    reader.offset += passed.length;
    if (records.length > 0) void reader.onRecords(records, { cursor: `0:${reader.offset}~abcdef` });
    if (reader.offset === this.#topic.log.length && !this.store.getSnapshot().isCurrent) {
      this.reader?.options.onCaughtUp!("a");
      this.reader?.options.onCurrent!(true);
    }
    return tick();
  }

  /** The store is not current until all records have been delivered. */
  reconnect(): void {
    this.setStatus({ state: "waiting" });
    this.reader?.options.onCurrent!(false);
    this.setStatus({ state: "live" });
  }

  async roundTrip(failure?: Problem): Promise<void> {
    await tick();
    this.serve(failure);
    await this.respond();
    await this.deliver();
  }
}
