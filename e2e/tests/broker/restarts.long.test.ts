/**
 * Producers and consumers with default settings run through restarts of one broker and of the whole cluster: no error,
 * no loss, no hang.
 */
import { join } from "node:path";
import { ApiKey, newMetadataRequest } from "@vitrine/protocol";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { sendRequest, untilKnown } from "../../references/clients/kafka-requests.ts";
import { JAVA_FLAGS, javaProgram } from "../../references/clients/available.ts";
import { findPython } from "../../references/clients/python.ts";
import { DefaultClient } from "../../references/clients/default-client.ts";
import { type RunningCluster, startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { reportSkipped } from "../../fixtures/system/prerequisite.ts";
import { childrenOf } from "../../fixtures/system/process-memory.ts";
import { classPathFlags } from "../../fixtures/kafka/kafka-jars.ts";

const CLIENTS_DIR = join(import.meta.dirname, "../../references/clients");
/** Longer than the longest default session timeout (45 s), which a consumer may have to wait out. */
const PROGRESS_MS = 100_000;
const TEST_MS = 300_000;

const commands = new Map([["kafkajs", [process.execPath, join(CLIENTS_DIR, "kafkajs-default-agent.ts")]]]);
const python = findPython();
if (python.ok) commands.set("librdkafka", [python.program, join(CLIENTS_DIR, "default_client.py")]);
else reportSkipped("librdkafka through restarts", python.reason);
const java = javaProgram("DefaultClient.java");
if (java.ok) commands.set("java", ["java", ...JAVA_FLAGS, ...classPathFlags(java.classPath), "DefaultClient"]);
else reportSkipped("the Java client through restarts", java.reason);

class Run {
  readonly cluster: RunningCluster;
  /** By topic, which is named after the client. */
  readonly clients = new Map<string, DefaultClient>();

  constructor(cluster: RunningCluster) {
    this.cluster = cluster;
  }

  async startClients(): Promise<void> {
    const { cluster } = this;
    for (const [topic, command] of commands) {
      const init = { method: "PUT", headers: { "content-type": "application/json" }, body: '{"partitions":3}' };
      expect((await cluster.fetch(`/topics/${topic}`, init)).status).toBe(201);
      await untilKnown(cluster.bootstrapServers.split(","), topic, 3);
      this.clients.set(topic, new DefaultClient(command, cluster.bootstrapServers, topic));
    }
    await this.untilProgress();
  }

  async control(action: "kill" | "restart", ...brokerIds: number[]): Promise<void> {
    const responses = await Promise.all(brokerIds.map((id) => this.cluster.control(`/brokers/${id}/${action}`)));
    for (const response of responses) expect(response.status, await response.text()).toBe(200);
  }

  /** Waits until each consumer has read a record that was acknowledged after this call. */
  async untilProgress(): Promise<void> {
    const before = new Map([...this.clients].map(([topic, { acknowledged }]) => [topic, new Set(acknowledged)]));
    await this.#untilEach("new records", ({ read, acknowledged }, topic) => {
      return acknowledged.difference(before.get(topic)!).intersection(read).size >= 10;
    });
  }

  async expectEveryRecord(): Promise<void> {
    for (const client of this.clients.values()) client.stopProducing();
    await this.#untilEach("every record", ({ read, sentCount }) => sentCount !== null && read.size >= sentCount);
    for (const [topic, { acknowledged, read, sentCount }] of this.clients) {
      const sent = new Set(Array.from({ length: sentCount! }, (_, at) => at));
      expect(acknowledged, topic).toEqual(sent);
      expect(read, topic).toEqual(sent);
    }
  }

  async stop(): Promise<void> {
    for (const client of this.clients.values()) client.kill();
    await this.cluster.stop();
  }

  async #untilEach(what: string, holds: (client: DefaultClient, topic: string) => boolean): Promise<void> {
    const behind = () => [...this.clients].filter(([topic, client]) => !holds(client, topic));
    const describeBehind = () =>
      behind().map(([topic, { acknowledged, read, log }]) => {
        return `${topic}: ${acknowledged.size} acknowledged, ${read.size} read\n${log}`;
      });
    await waitFor(
      () => behind().length === 0,
      { timeoutMs: PROGRESS_MS, everyMs: 100, what: () => `${what} to be read; ${describeBehind().join("\n")}` },
      () => {
        for (const [topic, { failures }] of this.clients) expect([...failures], topic).toEqual([]);
      },
    );
  }
}

function startRun(brokerCount: number): () => Run {
  let run: Run;
  beforeAll(async () => {
    run = new Run(await startCluster({ args: ["--brokers", String(brokerCount)] }));
    await run.startClients();
  }, TEST_MS);
  afterAll(() => run?.stop());
  return () => run;
}

describe("a cluster of one broker", { timeout: TEST_MS }, () => {
  const started = startRun(1);

  test("clients resume after a kill", async () => {
    await started().control("kill", 1);
    await started().control("restart", 1);
    await started().untilProgress();
  });

  test("clients resume after a controlled restart", async () => {
    await started().control("restart", 1);
    await started().untilProgress();
  });

  test("every record was acknowledged and read", () => started().expectEveryRecord());
});

describe("a cluster of three brokers", { timeout: TEST_MS }, () => {
  const started = startRun(3);

  test("clients resume after one broker is killed and restarted", async () => {
    await started().control("kill", 2);
    await started().control("restart", 2);
    await started().untilProgress();
  });

  test("after a full outage the first broker and a new gateway deny nothing, and clients resume with the quorum", async () => {
    const run = started();
    const { cluster } = run;
    const first = cluster.ready.brokers[0]!;
    await run.control("kill", 1, 2, 3);
    process.kill(childrenOf(cluster.ready.pid).find(({ command }) => command.includes("gateway"))!.pid, "SIGKILL");
    await waitFor(async () => (await (await cluster.fetch("/readyz")).text()).includes("catching up"), {
      what: "a new gateway",
      timeoutMs: PROGRESS_MS,
    });
    const firstRestarted = run.control("restart", first.id);
    await waitFor(async () => (await fetch(`${first.http}/livez`)).ok, { what: "broker 1", timeoutMs: PROGRESS_MS });

    await expect(sendRequest(first.kafka, ApiKey.Metadata, 9, newMetadataRequest({ topics: null }))).rejects.toThrow(
      /ECONNREFUSED/,
    );
    const responses = await Promise.all([first.http, cluster.url].map((base) => fetch(`${base}/topics/kafkajs`)));
    for (const response of responses)
      expect(await response.json()).toMatchObject({ status: 503, retriable: true, quorum: false });

    await Promise.all([firstRestarted, run.control("restart", 2, 3)]);
    await run.untilProgress();
    expect((await cluster.fetch("/topics/kafkajs")).status).toBe(200);
  });

  test("every record was acknowledged and read", () => started().expectEveryRecord());
});
