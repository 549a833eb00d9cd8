/** Invalid request bodies: each gets a clear error, and none of it reaches the log. */
import { spawnSync } from "node:child_process";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, expect, test } from "vitest";
import { startCluster, type RunningCluster } from "../../fixtures/cluster/cluster.ts";
import { unlessInstalled } from "../../fixtures/manual/installed.ts";
import { watchMemoryGrowth } from "../../fixtures/system/memory-growth.ts";
import { expectProblem, expectProblemBody, type Expected, type ProblemBody } from "../../fixtures/http/problems.ts";
import { createTopic, json, topicNames, valuesOf } from "../../fixtures/cluster/topics.ts";

let cluster: RunningCluster;

beforeAll(async () => {
  cluster = await startCluster({ args: ["--brokers", "1"] });
  await createTopic(cluster, "orders", { partitions: 3 });
  await createTopic(cluster, "compacted", { config: { "cleanup.policy": "compact" } });
  await createTopic(cluster, "small", { config: { "max.message.bytes": "1000" } });
});
afterAll(() => cluster?.stop());

test("invalid JSON is 400 with the position, and nothing is written", async () => {
  for (const [path, body] of [
    ["/topics/orders/records", '[{"value":1},\n{"value":}]'],
    ["/topics/orders/values", '{"id":7,}'],
  ] as const) {
    const problem = await expectProblem(await cluster.fetch(path, json("POST", body)), {
      status: 400,
      detail: /position|line|column|byte|offset/,
    });
    expect(problem.detail).toMatch(/\d/);
  }
  for (const partition of [0, 1, 2]) expect(await valuesOf(cluster, "orders", partition)).toEqual([]);
});

test("unknown envelope fields are 422 with a hint", async () => {
  const bare = await expectProblem(await cluster.fetch("/topics/orders/records", json("POST", { id: 7 })), {
    status: 422,
  });
  expect(JSON.stringify(bare)).toMatch(/\/values/);
  expect(JSON.stringify(bare)).toMatch(/wrap|value/);
  const typo = await expectProblem(await cluster.fetch("/topics/orders/records", json("POST", { valeu: 1 })), {
    status: 422,
  });
  expect(JSON.stringify(typo)).toMatch(/did you mean.*value/i);
  // One invalid record rejects the request, because a JSON request is one batch per partition.
  await expectProblem(await cluster.fetch("/topics/orders/records", json("POST", [{ value: "good" }, { id: 7 }])), {
    status: 422,
  });
  for (const partition of [0, 1, 2]) expect(await valuesOf(cluster, "orders", partition)).toEqual([]);
});

test("__proto__ and constructor pollute nothing", async () => {
  for (const body of [
    '{"__proto__":{"polluted":1},"value":1}',
    '{"value":1,"constructor":{"prototype":{"polluted":1}}}',
  ])
    await expectProblem(await cluster.fetch("/topics/orders/records", json("POST", body)), { status: [400, 422] });
  await expectProblem(await cluster.fetch("/topics/proto", json("PUT", '{"config":{"__proto__":"x"}}')), {
    status: [400, 422],
  });
  await expectProblem(await cluster.fetch("/topics/orders/config", json("PATCH", '{"__proto__":"x"}')), {
    status: [400, 422],
  });
  await expectProblem(await cluster.fetch("/topics/proto", json("PUT", '{"__proto__":{"partitions":9}}')), {
    status: [400, 422],
  });
  expect(await topicNames(cluster)).not.toContain("proto");
});

test("a value is opaque: __proto__ inside it comes back byte for byte", async () => {
  const value = '{"__proto__":{"x":1},"big":9223372036854775807,"f":1.0}';
  expect((await cluster.fetch("/topics/opaque/values?partition=0", json("POST", value))).status).toBe(201);
  expect(await (await cluster.fetch("/topics/opaque/partitions/0/records/0/value")).text()).toBe(value);
  expect(await (await cluster.fetch("/topics/opaque/partitions/0/records?offset=0")).text()).toContain(value);
});

test("an oversized body is 413 with the limit, and nothing is written", async ({ skip }) => {
  skip(...unlessInstalled("curl"));
  const large = `[${`{"value":"${"x".repeat(1000)}"},`.repeat(17_000)}{"value":1}]`;
  for (const collection of ["records", "values"]) {
    // curl reads the response even if the server stops reading the body. Node's fetch may see only a broken pipe.
    const run = spawnSync(
      "curl",
      [
        "-sS",
        "-H",
        "Content-Type: application/json",
        "--data-binary",
        "@-",
        "-D",
        "-",
        `${cluster.url}/topics/large/${collection}`,
      ],
      { input: large, encoding: "utf8" },
    );
    const [head = "", body = ""] = run.stdout.split("\r\n\r\n").slice(-2);
    expect(head, run.stderr).toMatch(/^HTTP\/1\.1 413 /);
    expect(head).toMatch(/content-type: application\/problem\+json/i);
    expectProblemBody(JSON.parse(body) as ProblemBody, { status: 413, detail: /16 ?MiB|16777216|16,777,216/ });
  }
  expect(await topicNames(cluster)).not.toContain("large");
});

test("a record over max.message.bytes is 413 with Kafka's code, and a smaller one is accepted", async () => {
  const expected: Expected = { status: 413, kafka: [10, "MESSAGE_TOO_LARGE"], detail: /small|1000/ };
  await expectProblem(
    await cluster.fetch("/topics/small/values", { method: "POST", body: "x".repeat(1001) }),
    expected,
  );
  expect((await cluster.fetch("/topics/small/values", { method: "POST", body: "x".repeat(800) })).status).toBe(201);
  expect(await valuesOf(cluster, "small")).toHaveLength(1);
});

test("a decompression bomb and corrupt compressed data get clear errors, and gateway memory stays bounded", async () => {
  const bomb = gzipSync(Buffer.alloc(300 << 20, "[1,"), { level: 1 });
  const headers = { "content-type": "application/json", "content-encoding": "gzip" };
  const growth = await watchMemoryGrowth(cluster.url);
  await expectProblem(await cluster.fetch("/topics/bomb/records", { method: "POST", headers, body: bomb }), {
    status: 413,
  });
  expect(await growth()).toBeLessThan(150 << 20);
  await expectProblem(
    await cluster.fetch("/topics/bomb/records", { method: "POST", headers, body: "not gzip at all" }),
    { status: 400, detail: /gzip/ },
  );
  const cut = gzipSync('[{"value":1}]').subarray(0, 20);
  await expectProblem(await cluster.fetch("/topics/bomb/records", { method: "POST", headers, body: cut }), {
    status: 400,
  });
  await expectProblem(
    await cluster.fetch("/topics/bomb/records", {
      method: "POST",
      headers: { ...headers, "content-encoding": "lzma" },
      body: "x",
    }),
    {
      status: 415,
      detail: /lzma/,
    },
  );
  expect(await topicNames(cluster)).not.toContain("bomb");
});

test("an unsupported content type on /records is 415 and lists the supported ones", async () => {
  const response = await cluster.fetch("/topics/orders/records", {
    method: "POST",
    headers: { "content-type": "application/xml" },
    body: "<a/>",
  });
  const problem = await expectProblem(response, { status: 415, detail: /xml/ });
  expect(JSON.stringify(problem)).toMatch(/application\/json/);
});

test("a timestamp two hours ahead is rejected, and one from 1970 is accepted", async () => {
  await createTopic(cluster, "timed", { config: { "retention.ms": "-1" } });
  const ahead = Date.now() + 2 * 3_600_000;
  const response = await cluster.fetch("/topics/timed/records", json("POST", { timestamp: ahead, value: 1 }));
  await expectProblem(response, { status: 422, kafka: [32, "INVALID_TIMESTAMP"] });
  expect((await cluster.fetch("/topics/timed/records", json("POST", { timestamp: 0, value: "old" }))).status).toBe(201);
  expect(await valuesOf(cluster, "timed")).toEqual(["old"]);
});

test("a compacted topic rejects a batch that has a record without a key", async () => {
  const expected: Expected = { status: 422, kafka: [87, "INVALID_RECORD"], detail: /key/ };
  await expectProblem(await cluster.fetch("/topics/compacted/values", { method: "POST", body: "1" }), expected);
  await expectProblem(
    await cluster.fetch("/topics/compacted/records", json("POST", [{ key: "a", value: 1 }, { value: 2 }])),
    expected,
  );
  expect(await valuesOf(cluster, "compacted")).toEqual([]);
  expect((await cluster.fetch("/topics/compacted/values?key=a", { method: "POST", body: "1" })).status).toBe(201);
});

test.each([["acks=2"], ["timeout=soon"], ["partiton=0"], ["acks=all&acks=0"]])(
  "?%s is rejected and nothing is written",
  async (query) => {
    const problem = await expectProblem(
      await cluster.fetch(`/topics/orders/values?${query}`, { method: "POST", body: "1" }),
      { status: [400, 422] },
    );
    if (query === "acks=2") expect(problem.kafka_error).toBe("INVALID_REQUIRED_ACKS");
    if (query === "partiton=0") {
      expect(problem.status).toBe(422);
      expect(JSON.stringify(problem)).toMatch(/did you mean.*partition/i);
    }
    for (const partition of [0, 1, 2]) expect(await valuesOf(cluster, "orders", partition)).toEqual([]);
  },
);
