/** The server under test, and the changes to its topic, each of which is also applied to the model. */
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, vi } from "vitest";
import type { OffsetsByTopic } from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { startBroker } from "../../../connect/test/one-broker.ts";
import { liveServer } from "../live-server.ts";
import { type Group, type Log, PARTITIONS, type Topic, type Value } from "./model.ts";

export interface Site {
  port(): number;
  restart(includesBroker: boolean): Promise<void>;
}

export const eventually = <Result>(check: () => Result | Promise<Result>) =>
  vi.waitFor(check, { interval: 10, timeout: 30_000 });

/** A real broker and an HTTP server in this process. They end with the test. */
export async function startSite(): Promise<Site & { engine(): Engine }> {
  let node = await startBroker({ "log.cleaner.backoff.ms": "20", "offsets.topic.num.partitions": "1" });
  let runs = 0;
  const serve = () =>
    liveServer(node.engine, {}, new LiveCluster({ engine: node.engine, version: "1", run: `r${++runs}` }));
  let server = await serve();
  onTestFinished(async () => {
    await server.close();
    await node.stop();
  });
  return {
    port: () => server.port,
    engine: () => node.engine,
    async restart(includesBroker) {
      await server.close();
      if (includesBroker) node = await node.restart();
      server = await serve();
    },
  };
}

export class SiteTopic implements Topic {
  readonly name = "events";
  readonly incarnations: Topic["incarnations"] = [];
  readonly #site: Site;
  readonly #path = `/topics/${this.name}`;

  constructor(site: Site) {
    this.#site = site;
  }

  get logs(): readonly Log[] {
    return this.incarnations.at(-1)!.logs;
  }

  async create(): Promise<void> {
    const incarnation = { id: "", logs: PARTITIONS.map(() => ({ records: [], start: 0 })) };
    this.incarnations.push(incarnation);
    await this.#call("PUT", this.#path, { partitions: PARTITIONS.length, config: { "max.compaction.lag.ms": "1" } });
    incarnation.id = (await this.#call<{ next: string }>("GET", `${this.#path}/records`)).next.split("~")[1]!;
  }

  /** The pause is an input: it decides which readers notice that the topic is missing. */
  async recreate(pauseMs: number): Promise<void> {
    await this.#call("DELETE", this.#path);
    await sleep(pauseMs);
    await this.create();
  }

  async write(rows: readonly { readonly partition: number; readonly key: string }[]): Promise<void> {
    const records = rows.map(({ partition, key }) => {
      const offset = this.logs[partition]!.records.push({ key, isCompacted: false }) - 1;
      return { partition, key, value: { incarnation: this.incarnations.length - 1, partition, offset } };
    });
    await this.#call("POST", `${this.#path}/records`, records);
  }

  /** Moves the log start as retention does, but to an offset that the model knows. */
  async deleteRecords(partition: number, keptCount: number): Promise<void> {
    const log = this.logs[partition]!;
    log.start = Math.max(log.start, log.records.length - keptCount);
    await this.#call("DELETE", `${this.#path}/partitions/${partition}/records?before=${log.start}`);
  }

  /** The cleaner is enabled only during this call, so that it cannot excuse the loss of a later record. */
  async compact(): Promise<void> {
    for (const { records, start } of this.logs)
      for (const [offset, record] of records.entries())
        record.isCompacted ||= offset >= start && records.findLast(({ key }) => key === record.key) !== record;
    await this.#call("PATCH", `${this.#path}/config`, { "cleanup.policy": "compact,delete" });
    await eventually(async () => {
      const { values } = await this.#call<{ values: Value[] }>("GET", `${this.#path}/values?limit=10000`);
      expect(values.filter(({ partition, offset }) => this.logs[partition]!.records[offset]!.isCompacted)).toEqual([]);
    });
    await this.#call("PATCH", `${this.#path}/config`, { "cleanup.policy": "delete" });
  }

  async loadCommitted({ name, committed }: Group): Promise<void> {
    const { offsets } = await this.#call<{ offsets: OffsetsByTopic }>("GET", `/groups/${name}/offsets`);
    for (const [partition, offset] of Object.entries(offsets[this.name] ?? {}))
      committed.set(this.logs[Number(partition)]!, offset);
  }

  async #call<Result>(method: string, path: string, body?: object): Promise<Result> {
    const init = { method, headers: { accept: "application/json" }, ...(body && { body: JSON.stringify(body) }) };
    const response = await fetch(`http://127.0.0.1:${this.#site.port()}${path}`, init);
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path} failed: ${text}`);
    return JSON.parse(text || "null") as Result;
  }
}
