/** HTTP clients that offer an upgrade to h2c are served over HTTP/1.1, request body included. */
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { JAVA_FLAGS } from "../../references/clients/available.ts";
import { type RunningCluster, startCluster } from "../../fixtures/cluster/cluster.ts";
import { unlessInstalled } from "../../fixtures/manual/installed.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { ROOT, runCommand } from "../../tools/run-command.ts";

let cluster: RunningCluster;
beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
});
afterAll(() => cluster?.stop());

async function outputLines(program: string, args: readonly string[]): Promise<string[]> {
  const { exitCode, output } = await runCommand(program, args, { timeoutMs: 100_000 });
  expect(exitCode, output).toBe(0);
  return output.trimEnd().split("\n");
}

test("Java's HttpClient, which offers h2c with every request", async ({ skip }) => {
  skip(...unlessInstalled("javac"));
  await createTopic(cluster, "java");
  const args = [...JAVA_FLAGS, join(ROOT, "e2e/references/clients/HttpCalls.java"), `${cluster.url}/topics/java`];
  expect(await outputLines("java", args)).toEqual([
    expect.stringMatching(/^201 HTTP_1_1 \{"topic":"java"/),
    "200 HTTP_1_1 from java",
  ]);
});

test("curl --http2, with a body and without", async ({ skip }) => {
  skip(...unlessInstalled("curl"));
  await createTopic(cluster, "curl");
  const values = `${cluster.url}/topics/curl/values`;
  const args = ["-sS", "--http2", "-d", "from curl", values, "--next", "-sS", "--http2", values];
  expect(await outputLines("curl", args)).toEqual([expect.stringMatching(/^\{"topic":"curl"/), "from curl"]);
});
