/** The commands that find a cluster by its data directory. This process holds the lock, and serves the gateway. */
import { join } from "node:path";
import { takeLock } from "@vitrine/app-server/cluster-lock";
import { createHttpServer, type HealthCheck } from "@vitrine/http-api";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { expect, onTestFinished, test } from "vitest";
import { FEW_COORDINATORS, startBroker } from "../../../../packages/connect/test/one-broker.ts";
import { liveServer } from "../../../../packages/http-api/test/live-server.ts";
import { temporaryDirectory } from "../../../server/test/temporary-directory.ts";
import { captured } from "../../test/command-runner.ts";
import { locateCluster } from "./locate-cluster.ts";
import { logs, logTail } from "./logs/logs.ts";
import { statusAtUrl } from "./status-at-url.ts";
import { status } from "./status.ts";
import { wait } from "./wait.ts";

async function startEngine() {
  const node = await startBroker(FEW_COORDINATORS);
  onTestFinished(() => node.stop());
  return node.engine;
}

test("the status follows the lock file from stopped to running, and its text has no token", async () => {
  const server = await liveServer(await startEngine());
  onTestFinished(() => server.close());
  const dataDir = temporaryDirectory();
  const run = async (json: boolean) => captured(() => status({ dataDir, json }));
  const stateOf = async () =>
    run(true).then(({ stdout, exitCode }) => [(JSON.parse(stdout) as { state: string }).state, exitCode]);
  expect(await stateOf()).toEqual(["stopped", 1]);
  const lock = takeLock(dataDir);
  if ("heldBy" in lock) throw new Error("a new directory is locked");
  onTestFinished(lock.release);
  expect(await stateOf()).toEqual(["starting", 1]);

  const brokers = [1, 2].map((id) => ({
    id,
    pid: 0,
    kafka: `kafka-${id}:9092`,
    http: server.url,
    controller: `peer-${id}:9192`,
  }));
  lock.recordProcesses([], {
    pid: process.pid,
    gateway: server.url,
    token: "secret-token",
    controllers: [],
    brokers,
    ksql: "http://sql",
  });
  expect(await stateOf()).toEqual(["running", 0]);
  const { stdout: text } = await run(false);
  expect(text).toMatch(
    new RegExp(
      `Console +${server.url}\n +Kafka +kafka-1:9092,kafka-2:9092\n +SQL +http://sql\n[^]*down --data-dir ${dataDir}\n`,
    ),
  );
  expect(text).not.toContain("secret-token");
  expect((await captured(() => statusAtUrl({ url: server.url }))).stdout).toContain(
    `The cluster at ${server.url} is running.`,
  );

  // A directory's token goes to its own gateway only.
  const tokenFor = (url?: string) => locateCluster({ dataDir, ...(url && { url }) }, {});
  expect([undefined, server.url, "http://other.test"].map(tokenFor)).toMatchObject(
    ["secret-token", "secret-token", null].map((token) => ({ value: { token } })),
  );
});

test("a failed wait names the cluster's failing checks, unless the server itself is not ready", async () => {
  const engine = await startEngine();
  const failing = (...names: string[]): HealthCheck[] =>
    names.map((name) => ({ name, ok: false, detail: `bad ${name}` }));
  let own: HealthCheck[] = [];
  const app = await createHttpServer({
    cluster: sharedCluster(engine),
    role: "gateway",
    guard: { clusterId: engine.clusterId, token: null },
    health: () => own,
    syncChecks: async () => ({ broker: [], cluster: failing("voters", "redundancy", "replicas") }),
  });
  const url = await app.listen({ port: 0, host: "127.0.0.1" });
  onTestFinished(() => app.close());
  onTestFinished(() => app.server.closeAllConnections());
  const run = () => captured(() => wait({ url, timeout: 0 }));
  expect(await run()).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/node: voters: bad voters; replicas: bad replicas\n$/),
  });
  own = failing("disk");
  expect((await run()).stderr).toContain(`node: ${url} is not ready (disk: bad disk)\n`);
});

test("the chosen logs are merged by time, and a line without one follows its predecessor", async () => {
  const lines = (...seconds: number[]) =>
    seconds
      .map(
        (second) =>
          `${JSON.stringify({ time: new Date(1e12 + 1_000 * second).toISOString(), level: 30, msg: `m${second}` })}\n`,
      )
      .join("");
  const dataDir = temporaryDirectory({
    "logs/broker-1.log.1": lines(1),
    "logs/broker-1.log": `${lines(4)}trace\n${lines(7)}`,
    "logs/broker-12.log": lines(2, 6),
    "logs/gateway.log": lines(3, 8),
    "logs/ksql.log": lines(5),
    "logs/app.log": lines(9),
  });
  const lastWords = (all: string[]) => all.map((line) => line.split(" ").at(-1)).join(" ");
  const run = async (processes: string[], more = {}) =>
    lastWords((await captured(() => logs(processes, { dataDir, ...more }))).stdout.trimEnd().split("\n"));
  expect(await run([])).toBe("m1 m2 m3 m4 trace m5 m6 m7 m8");
  expect(await run(["broker-1", "sql"])).toBe("m1 m4 trace m5 m7");
  expect(await run(["broker"], { tail: 3 })).toBe("trace m6 m7");
  expect(lastWords(logTail(dataDir, 4))).toBe("m5 m6 m7 m8");
  expect((await captured(() => logs(["gateway", "broker-2"], { dataDir }))).exitCode).toBe(2);
  expect((await captured(() => logs([], { dataDir: join(dataDir, "logs") }))).exitCode).toBe(2);
});
