/** What a container runtime sees: the health check, and the log lines that start scripts wait for. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test, vi } from "vitest";
import { captured } from "../../../cli/test/command-runner.ts";
import { temporaryDirectory } from "../../test/temporary-directory.ts";
import { takeLock } from "../data-directory/cluster-lock.ts";
import type { Progress } from "../up/progress.ts";
import { healthCheck } from "./health-check.ts";
import { withReadyLines } from "./ready-lines.ts";

test("CM12 a container is healthy when its broker and gateway are ready, and in sync on request", async () => {
  let failing = "";
  const server = createServer((request, response) =>
    response.writeHead(request.url === failing ? 503 : 200).end("why"),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const dataDir = temporaryDirectory();
  vi.stubEnv("KAFKA_LOG_DIRS", dataDir);
  const check = async (needsSync: boolean, path = "") => {
    failing = path;
    const { exitCode, stdout } = await captured(() => healthCheck(needsSync));
    return `${exitCode} ${stdout.trim()}`;
  };
  expect(await check(false)).toBe(`1 unhealthy: no cluster is running in ${dataDir}`);
  const lock = takeLock(dataDir);
  if ("heldBy" in lock) throw new Error("a new directory is locked");
  onTestFinished(lock.release);
  expect(await check(false)).toBe("1 unhealthy: the cluster is starting");

  const broker = { id: 7, pid: 0, kafka: "", http: `${url}/broker`, controller: "127.0.0.1:1" };
  lock.recordProcesses([], {
    pid: process.pid,
    gateway: `${url}/gateway`,
    token: "",
    controllers: [],
    brokers: [broker],
  });
  expect(await check(true)).toBe("0 healthy");
  expect(await check(false, "/broker/readyz?sync=broker")).toBe("0 healthy");
  expect(await check(true, "/broker/readyz?sync=broker")).toBe("1 unhealthy: broker 7 is not ready: why");
  expect(await check(false, "/broker/readyz")).toBe("1 unhealthy: broker 7 is not ready: why");
  expect(await check(true, "/gateway/readyz")).toBe("1 unhealthy: the gateway is not ready: why");
});

test("Kafka's start-up lines follow the summary, with the broker's id", () => {
  const lines: string[] = [];
  const progress = { line: (text: string) => lines.push(text), ready: () => lines.push("summary") };
  withReadyLines(progress as unknown as Progress).ready({ ready: { brokers: [{ id: 7, pid: 8 }] } } as never);
  expect(lines).toEqual([
    "summary",
    expect.stringMatching(/id=7.*Transitioning from RECOVERY to RUNNING/),
    expect.stringMatching(/\[KafkaServer id=7\] started/),
    expect.stringMatching(/nodeId=7\] Kafka Server started/),
  ]);
});
