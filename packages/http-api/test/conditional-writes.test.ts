import { randomBelow, seededRandom } from "@vitrine/core";
import { Producer } from "@vitrine/kafka-client";
import { ApiKey, type ListOffsetsRequest, type ProduceRequest } from "@vitrine/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { conditionalTopic, hashed, interceptNext, matching, NEW, writeOf } from "./conditional-site.ts";
import { startSite } from "./page-site.ts";
import { range } from "./write-fixtures.ts";

const ORIGIN = "https://shop.example";
const site = await startSite({}, [ORIGIN]);
const [HOME, AWAY, THIRD] = [0, 1, 2].map((step) => (hashed("k") + step) % 3) as [number, number, number];
const LOST = { ok: false, reason: "disconnected" };
const conflict = (version: string | null | undefined) => ({
  status: 412,
  current_version: version,
  side_effects: "none",
});

test("a key is created, changed, deleted and created again, each time only with its current version", async () => {
  const t = await conditionalTopic(site);
  const first = await t.put(1, NEW);
  expect(first).toMatchObject({ status: 201, etag: `"${first.version}"` });
  expect(await t.put(0, NEW)).toMatchObject({ ...conflict(first.version), etag: first.etag });
  const second = await t.send(2, matching(first.etag), "values?key=k");
  expect(await t.put(null, matching(first.version))).toMatchObject(conflict(second.version));
  const deleted = await t.put(null, matching(second.version));
  expect(await t.put(0, matching(deleted.version))).toMatchObject({ ...conflict(null), etag: '"absent"' });
  await t.put(3, NEW);
  expect((await t.records()).map(({ value }) => value)).toEqual([1, 2, null, 3]);
});

test("only a write of one keyed record has a version", async () => {
  const t = await conditionalTopic(site, 1);
  const bodies = [{ key: "k", value: 1 }, { value: 1 }, range(2).map((value) => ({ key: "k", value }))];
  const framed = await t.frame(bodies.map((body) => ({ body: JSON.stringify(body) })));
  for (const results of [framed, await Promise.all(bodies.map((body) => t.send(body)))])
    expect(results.map(({ version }) => typeof version)).toEqual(["string", "undefined", "undefined"]);
});

test("of identical concurrent writes, one per key succeeds, and the others get its version (PR22 GW8)", async () => {
  const t = await conditionalTopic(site);
  const race = async (key: string, version?: string) => {
    const results = await Promise.all(range(5).map(() => t.send({ key, value: 1 }, matching(version))));
    const [winner, ...losers] = results.toSorted((a, b) => a.status - b.status);
    expect(losers).toMatchObject(range(4).map(() => conflict(winner!.version)));
    return winner!.version;
  };
  await Promise.all(range(6).map(async (key) => race(`k${key}`, await race(`k${key}`))));
  expect(await t.records()).toHaveLength(12);
});

test.each<[string, object, string?, unknown?]>([
  ["but is *", { "if-match": "*" }],
  ["but is empty", { "if-match": "" }],
  ["remove the W/", { "if-match": 'W/"0.0.0.abcdef"' }],
  ["exactly one version", { "if-match": '"0.0.0.abcdef", "0.1.0.abcdef"' }],
  ["must be *", { "if-none-match": '"0.0.0.abcdef"' }],
  ["cannot be combined", { ...NEW, "if-match": "0.0.0.abcdef" }],
  ["stream", { ...NEW, "content-type": "application/x-ndjson" }],
  ["stream", { ...NEW, "content-type": "text/csv" }],
  ["stream", NEW, "values?key=k&split=array", [1]],
  ["not to 2", NEW, "records?key=k", [{ value: 1 }, { value: 2 }]],
  ["needs a record key", NEW, "values"],
  ["omit acks", NEW, "records?acks=0"],
  ["omit acks", NEW, "records?acks=1"],
  ["omit follow_keys", NEW, "records?follow_keys=0"],
  ["omit the partition", NEW, `partitions/${AWAY}/records`],
  ["use Idempotency-Key", { ...NEW, "producer-id": "p", "producer-epoch": "0", "producer-seq": "0" }],
])(
  "an unusable condition writes nothing: %s (GW1)",
  async (...[text, headers, path, body = { key: "k", value: 1 }]) => {
    const t = await conditionalTopic(site);
    const { type, detail, hint } = await t.send(body, headers, path);
    expect([type, `${detail} ${hint}`]).toEqual(["/problems/invalid-condition", expect.stringContaining(text)]);
    expect(await t.records()).toEqual([]);
  },
);

test("a condition in an envelope or on a transaction is rejected", async () => {
  const t = await conditionalTopic(site);
  expect((await t.put(1, {}, { if_none_match: "*" })).status).toBe(422);
  const body = { records: [{ topic: t.name, key: "k", value: 1 }] };
  expect((await t.send(body, NEW, "../../transactions:run")).type).toBe("/problems/unsupported-precondition");
});

test("a caller that may not read the key gets the same 403 whether or not it has a value (GW2)", async () => {
  const t = await conditionalTopic(site);
  const tokenFor = async (...grants: object[]) => {
    const body = { grants: [{ operations: ["WRITE"] }, ...grants].map((one) => ({ topics: [t.name], ...one })) };
    return { authorization: `Bearer ${(await site.admin<{ token: string }>("POST", "/page-tokens", body)).token}` };
  };
  const { token } = await site.admin<{ token: string }>("POST", "/tokens", { name: "u", url: { topic: t.name } });
  for (const readerStatus of [201, 412]) {
    for (const headers of [await tokenFor(), await tokenFor({ keys: ["other"] })]) {
      expect(await t.put(1, { ...NEW, ...headers })).toMatchObject({ status: 403, etag: null });
      expect(await t.frame([writeOf("k", 1, null)], undefined, headers)).toMatchObject([{ problem: { status: 403 } }]);
    }
    const url = `${site.url}/topics/${t.name}/values?key=k&access_token=${token}`;
    expect(await (await fetch(url, { method: "POST", headers: NEW })).text()).toContain("conditional write requires");
    expect((await t.put(1, { ...NEW, ...(await tokenFor({ keys: ["k"] })) })).status).toBe(readerStatus);
  }
});

test("a page of another origin may send a condition, and read the ETag", async () => {
  const url = `${site.url}/topics/${await site.newTopic()}/values?key=k`;
  const wanted = {
    "access-control-request-method": "POST",
    "access-control-request-headers": "if-match,if-none-match",
  };
  const preflight = await fetch(url, { method: "OPTIONS", headers: { origin: ORIGIN, ...wanted } });
  expect(preflight.headers.get("access-control-allow-headers")).toBe("if-match,if-none-match");
  for (const expected of [201, 412]) {
    const { status, headers } = await fetch(url, {
      method: "POST",
      headers: { origin: ORIGIN, ...site.headers, ...NEW },
    });
    expect([status, headers.has("etag"), headers.get("access-control-expose-headers")]).toEqual([expected, true, "*"]);
  }
});

test("a broker that ignores the tag of a key lookup gives 501 (GW3)", async () => {
  const t = await conditionalTopic(site);
  interceptNext(site, "ListOffsets", (forward, body) => {
    for (const row of (body as ListOffsetsRequest).topics[0]!.partitions) Object.assign(row, { unknownTags: [] });
    return forward();
  });
  expect(await t.put(1, NEW)).toMatchObject({ status: 501, side_effects: "none" });
  expect(await t.records()).toEqual([]);
});

test("a version of a deleted topic neither creates it nor matches in its successor (GW4)", async () => {
  const t = await conditionalTopic(site, 1);
  const old = matching((await t.put(1)).version);
  await site.admin("DELETE", `/topics/${t.name}`);
  expect(await t.put(2, old)).toMatchObject(conflict(null));
  expect(site.engine.topic(t.name)).toBeUndefined();
  await site.admin("PUT", `/topics/${t.name}`, { partitions: 1 });
  const { version } = await t.put(3, NEW);
  expect(await t.put(4, old)).toMatchObject(conflict(version));
  expect(await t.put(4, matching(version!.replace(/^0/, "1")))).toMatchObject(conflict(version));
});

test.each([1, 2, 3])(
  "conditions agree with /latest for a key in several partitions, seed %i (GW5 GW6)",
  async (seed) => {
    const [t, random, nowMs] = [await conditionalTopic(site), seededRandom(seed), Date.now()];
    const versions = new Map<unknown, string | undefined>();
    for (const step of range(40)) {
      const value = randomBelow(random, 3) === 0 ? null : step;
      if (randomBelow(random, 5) < 2) {
        const fields = { partition: randomBelow(random, 3), timestamp: nowMs + 60_000 * (randomBelow(random, 3) - 1) };
        versions.set(step, (await t.put(value, {}, fields)).version);
        continue;
      }
      const current = versions.get((await t.latest())?.value) ?? null;
      const given = [current, null, versions.get(step - 1 - randomBelow(random, 4)) ?? null][randomBelow(random, 3)];
      const result = await t.put(value, matching(given));
      expect(result).toMatchObject(given === current ? { status: 201 } : conflict(current));
      if (given !== current) continue;
      versions.set(step, result.version);
      const latest = await t.latest();
      expect(latest ? [latest.value, latest.timestamp] : null).toEqual(
        value === null ? null : [value, result.offsets[0]!.timestamp],
      );
    }
  },
);

test("an explicit timestamp is stored, unless another partition would hide the record (GW6)", async () => {
  const [t, timestamp] = [await conditionalTopic(site), Date.now()];
  await t.put(1, {}, { partition: AWAY, timestamp });
  const condition = matching((await t.put(2, {}, { timestamp: timestamp + 9 })).version);
  expect(await t.put(3, condition, { timestamp })).toMatchObject({ status: 422, kafka_error: "INVALID_TIMESTAMP" });
  await t.put(4, condition, { timestamp: timestamp + 1 });
  expect(await t.latest()).toMatchObject({ value: 4, timestamp: timestamp + 1 });
});

test("with LogAppendTime, a write waits for another partition's timestamp to pass (GW6)", async () => {
  const t = await conditionalTopic(site);
  await t.put(null, {}, { partition: AWAY, timestamp: Date.now() + 600_000 });
  await site.admin("PATCH", `/topics/${t.name}/config`, { "message.timestamp.type": "LogAppendTime" });
  expect(await t.send(1, NEW, "values?key=k&timeout=20ms")).toMatchObject({ status: 503, retriable: true });
});

test.each([
  ["CreateTime", [AWAY, THIRD]],
  ["LogAppendTime", [AWAY]],
])("a tombstone deletes the older value of another partition, or hides it: %s (GW7)", async (type, deleted) => {
  const t = await conditionalTopic(site, 3, { "cleanup.policy": "compact" });
  await t.put(1, {}, { partition: THIRD, timestamp: Date.now() - 1_000 });
  const { version } = await t.put(2, {}, { partition: AWAY });
  await site.admin("PATCH", `/topics/${t.name}/config`, { "message.timestamp.type": type });
  await t.put(null, matching(version));
  expect(await t.latest()).toBeUndefined();
  const tombstones = (await t.records()).filter(({ value }) => value === null);
  expect(new Set(tombstones.map(({ partition }) => partition))).toEqual(new Set(deleted));
});

test("a create succeeds if the hidden value of its partition is deleted after the check (GW8)", async () => {
  const [t, older] = [await conditionalTopic(site), { partition: HOME, timestamp: Date.now() - 1_000 }];
  await t.put(1, {}, older);
  await t.put(null, {}, { partition: AWAY });
  interceptNext(site, "Produce", (forward) => t.put(null, {}, older).then(forward));
  expect((await t.put(2, NEW)).status).toBe(201);
});

test.each([
  [HOME, "commitTransaction", 412],
  [AWAY, "commitTransaction", 412],
  [AWAY, "abortTransaction", 201],
] as const)("a transaction in partition %i delays the decision until its %s (GW8)", async (partition, end, status) => {
  const t = await conditionalTopic(site);
  const producer = new Producer(site.engine, { transactionalId: t.name });
  await producer.initTransactions();
  producer.beginTransaction();
  await producer.produce({ topic: t.name, partition, key: "k", value: "1" });
  const waiting = t.put(2, NEW);
  expect(await t.send(2, NEW, "values?key=k&timeout=50ms")).toMatchObject({ status: 503, side_effects: "none" });
  await producer[end]();
  expect((await waiting).status).toBe(status);
});

test.each(["Produce", "ListOffsets"] as const)(
  "partitions that are added before the %s are checked (GW8)",
  async (api) => {
    for (const isTaken of [true, false]) {
      const t = await conditionalTopic(site);
      interceptNext(site, api, async (forward) => {
        await t.addPartitions(7);
        if (isTaken) await t.put(1, {}, { partition: 6 });
        return forward();
      });
      expect(await t.put(2, NEW)).toMatchObject(
        isTaken ? { status: 412 } : { offsets: [{ partition: hashed("k", 7) }] },
      );
    }
  },
);

test("a failed check of the other partitions is repeated (GW5)", async () => {
  const t = await conditionalTopic(site);
  const { version } = await t.put(1, {}, { partition: AWAY });
  interceptNext(site, "ListOffsets", async () => LOST);
  expect(await t.put(2, NEW)).toMatchObject(conflict(version));
});

test("a retry of the winner returns its version, wherever the key has moved since (GW9)", async () => {
  const t = await conditionalTopic(site);
  const create = () => t.put(1, { ...NEW, "idempotency-key": "create" });
  const created = await create();
  const update = (key = "update", version = created.version) =>
    t.put(2, { ...matching(version), "idempotency-key": key });
  const updated = await update();
  expect(await update("another caller")).toMatchObject(conflict(updated.version));
  expect((await update("update", updated.version)).type).toBe("/problems/idempotency-key-reused");
  expect(hashed("k", 7)).not.toBe(HOME);
  const away = { partition: AWAY, timestamp: Date.now() + 60_000 };
  for (const change of [
    () => t.put(null),
    () => t.put(3, {}, away),
    () => t.addPartitions(7),
    () => t.put(null, {}, away),
  ]) {
    await change();
    expect(await create()).toMatchObject({ status: 200, duplicate: true, etag: created.etag });
    expect(await update()).toMatchObject({ status: 200, duplicate: true, etag: updated.etag });
  }
});

test("after a lost response, the winner succeeds, and only a certain loser gets 412 (PR23)", async () => {
  const t = await conditionalTopic(site);
  const condition = matching((await t.put(1)).version);
  for (const [headers, expected] of [
    [condition, { status: 201, offsets: [{ first_offset: 1 }] }],
    [condition, { status: 412 }],
    [NEW, { status: 503, side_effects: "possible" }],
  ] as const) {
    interceptNext(site, "Produce", (forward) =>
      forward()
        .then(() => t.put(3))
        .then(() => LOST),
    );
    expect(await t.put(2, headers)).toMatchObject(expected);
  }
});

test("a frame's conditional writes share one check and one Produce request (GW5)", async () => {
  const t = await conditionalTopic(site);
  const spy = vi.spyOn(site.engine, "call");
  onTestFinished(() => spy.mockRestore());
  const results = await t.frame(
    range(300).map((key) => writeOf(`k${key}`, 1, null)),
    { id: t.name, seq: 0 },
  );
  expect(new Set(results.map(({ version }) => version)).size).toBe(300);
  const countOf = (api: number) => spy.mock.calls.filter(([called]) => called === api).length;
  expect([countOf(ApiKey.ListOffsets), countOf(ApiKey.Produce)]).toEqual([1, 1]);
});

test.each([1, 2, 3])(
  "a frame applies in order, and its resend repeats no stored write, seed %i (WP8)",
  async (seed) => {
    const [t, random] = [await conditionalTopic(site, seed), seededRandom(seed)];
    const current = new Map<string, string | null | undefined>(range(8).map((key) => [`k${key}`, null]));
    const stored = new Set<string | undefined>();
    for (const seq of range(8)) {
      const calls = range(1 + randomBelow(random, 20)).map((index) => {
        const key = `k${randomBelow(random, 8)}`;
        const version = [undefined, null, current.get(key), current.get(key)][randomBelow(random, 4)];
        return { key, version, value: randomBelow(random, 3) === 0 ? null : index };
      });
      const writes = calls.map(({ key, value, version }) => writeOf(key, value, version));
      const won = new Map<number, string | undefined>();
      for (const resent of [{}, { resent_partitions: seed }])
        for (const [index, result] of (await t.frame(writes, { id: t.name, seq, ...resent })).entries()) {
          const { key, value, version } = calls[index]!;
          if (won.has(index)) expect(result.version).toBe(won.get(index));
          else if (version !== undefined && version !== current.get(key))
            expect(result.problem).toMatchObject(conflict(current.get(key)));
          else {
            expect(result.problem).toBeUndefined();
            won.set(index, result.version);
            stored.add(result.version);
            current.set(key, value === null ? null : result.version);
          }
        }
    }
    expect(await t.records()).toHaveLength(stored.size);
  },
);

test("a resent frame does not create a key again that has been deleted since (WP8)", async () => {
  const t = await conditionalTopic(site, 1);
  await t.put(1);
  const writes = ["k", "a", "b"].map((key) => writeOf(key, 2, null));
  const versionsOf = async (resent = {}) =>
    (await t.frame(writes, { id: t.name, seq: 0, ...resent })).map(({ version }) => version);
  const first = await versionsOf();
  // A browser repeats a request after a connection reset, without marking its frame.
  expect(await versionsOf()).toEqual(first);
  await t.frame(["k", "a", "b"].map((key) => writeOf(key, null)));
  expect((await versionsOf({ resent_partitions: 1 })).slice(1)).toEqual(first.slice(1));
});

test("a resent frame finds a batch that its first attempt stored in the meantime (WP8)", async () => {
  const t = await conditionalTopic(site, 1);
  await t.put(1);
  const send = (resent = {}) =>
    t.frame([writeOf("k", 2, null), writeOf("a", 2, null)], { id: t.name, seq: 0, ...resent });
  const skip = (count: number) =>
    interceptNext(site, "Produce", async (forward) => {
      if (count > 0) skip(count - 1);
      const response = await forward();
      if (count === 0) await t.put(null).then(() => send());
      return response;
    });
  // The first three requests look for the batch and its halves.
  skip(3);
  expect(await send({ resent_partitions: 1 })).toMatchObject([2, 3].map((at) => ({ offsets: [{ first_offset: at }] })));
});

test("a frame's invalid writes fail alone, and a batch above the size limit is split", async () => {
  const t = await conditionalTopic(site, 1, { "max.message.bytes": "1000" });
  const writes = [
    writeOf("a", 1, "7"),
    ...[600, 2_000, 601].map((size) => writeOf(`k${size}`, "x".repeat(size), null)),
  ];
  expect((await t.frame(writes)).map(({ problem }) => problem?.status)).toEqual([422, undefined, 413, undefined]);
});

test("a resent frame's loser gets no 412 unless the leader confirms that it is not stored (WP8)", async () => {
  const t = await conditionalTopic(site, 1);
  const { version } = await t.put(1);
  await t.put(2);
  interceptNext(site, "Produce", (forward) => {
    interceptNext(site, "Produce", (send, body) => {
      Object.assign(body as ProduceRequest, { acks: 7 });
      return send();
    });
    return forward();
  });
  const results = await t.frame([writeOf("k", 3, version)], { id: t.name, seq: 0, resent_partitions: 1 });
  expect(results).toMatchObject([{ problem: { side_effects: "possible" } }]);
});
