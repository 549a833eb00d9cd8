import { ApiKey, type FetchResponse } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { interceptCalls } from "./engine-calls.ts";
import { serve } from "./harness.ts";

interface Line {
  readonly o?: number;
  readonly p?: number;
  readonly v?: { readonly n: number };
  readonly search?: { readonly state: string; readonly looked: number; readonly total: number; readonly next: string };
}

const STREAMED = { "content-type": "application/x-ndjson" };

/** 600 numbered orders in three partitions, a minute apart. */
async function orders() {
  const h = await serve();
  await h.send("PUT", "/topics/orders", { partitions: 3 });
  for (const partition of [0, 1, 2]) {
    const lines = Array.from({ length: 200 }, (_, i) => {
      const n = 3 * i + partition;
      const value = { n, who: n % 100 === 42 ? "Alice" : "Bob" };
      return `${JSON.stringify({ key: `k${n % 7}`, value, timestamp: n * 60_000 })}\n`;
    });
    for (let at = 0; at < lines.length; at += 20)
      await h.send(
        "POST",
        `/topics/orders/partitions/${partition}/records`,
        lines.slice(at, at + 20).join(""),
        STREAMED,
      );
  }
  const search = async (query: string) => {
    const { status, text } = await h.send("GET", `/topics/orders/search?${query}`, undefined, STREAMED);
    expect(status).toBe(200);
    const lines = text
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as Line);
    return { found: lines.flatMap(({ v }) => v?.n ?? []), last: lines.at(-1)!.search! };
  };
  return { ...h, search };
}

test("a search covers the whole topic newest first, and resumes after its limit", async () => {
  const { search, send } = await orders();
  const all = await search("filter=alice");
  expect(all.found).toEqual([542, 442, 342, 242, 142, 42]);
  expect(all.last).toMatchObject({ state: "done", looked: 600, total: 600, found: 6 });
  expect((await search("filter=alice&order=oldest")).found).toEqual([42, 142, 242, 342, 442, 542]);

  for (const order of ["newest", "oldest"]) {
    const pages: number[][] = [];
    let next = "";
    for (let page = 0; page < 10; page++) {
      const { found, last } = await search(`filter=value.n+%3E+500&order=${order}&limit=30${next}`);
      pages.push(found);
      next = `&cursor=${encodeURIComponent(last.next)}`;
      if (last.state === "done") break;
    }
    expect(pages.flat().length).toBe(99);
    expect(new Set(pages.flat()).size).toBe(99);
    expect(pages[0]).toHaveLength(30);
  }

  const range = `timestamp=${100 * 60_000}&until=${300 * 60_000}`;
  expect((await search(`filter=alice&${range}`)).found).toEqual([242, 142]);
  expect((await search("filter=key+%3D+k0+and+value.n+%3C+30&partitions=0")).found).toEqual([21, 0]);
  expect((await send("GET", "/topics/orders/search?filter=total+%3E+5")).json).toMatchObject({
    errors: [{ pointer: "?filter", detail: expect.stringContaining('unknown field "total"') }],
  });
});

test("?records= returns exactly the given partitions and offsets", async () => {
  const { search, send, engine } = await orders();
  const before = engine.calls.length;
  const picked = "records=0:7,0:100-102,2:199,2:5000";
  expect((await search(picked)).found).toEqual([599, 306, 303, 300, 21]);
  expect(engine.calls.slice(before).filter(({ apiKey }) => apiKey === 1).length).toBeLessThan(10);
  expect((await search(`${picked}&order=oldest`)).found).toEqual([21, 300, 303, 306, 599]);
  expect((await search(`${picked}&filter=value.n+%3E+300`)).found).toEqual([599, 306, 303]);
  expect((await search(`${picked}&key=k0`)).found).toEqual([21]);
  expect((await search(`${picked}&partitions=1`)).found).toEqual([]);
  const page = await search(`${picked}&limit=2`);
  expect(page.found).toEqual([599, 306]);
  expect((await search(`${picked}&cursor=${encodeURIComponent(page.last.next)}`)).found).toEqual([303, 300, 21]);
  const rejection = async (records: string) => (await send("GET", `/topics/orders/search?records=${records}`)).status;
  expect([await rejection("7"), await rejection("3:0")]).toEqual([422, 404]);
});

/** A single-partition topic with batches of ten numbers, for searches that race with changes. */
async function numbers(count: number) {
  const h = await serve();
  h.engine.create("numbers");
  for (let at = 0; at < count; at += 10)
    await h.send("POST", "/topics/numbers/records", {
      records: Array.from({ length: 10 }, (_, i) => ({ value: at + i })),
    });
  const lines = async (query: string) => {
    const { text } = await h.send("GET", `/topics/numbers/search?filter=&${query}`, undefined, STREAMED);
    return text
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as Line & { readonly search?: { readonly problem?: object } });
  };
  return { ...h, lines };
}

/** Runs the change before the first Fetch, after the search has resolved its offsets. */
function beforeFetch({ engine }: Awaited<ReturnType<typeof serve>>, change: () => void) {
  const call = engine.call.bind(engine);
  let isFirst = true;
  engine.call = (apiKey, body, options) => {
    if (apiKey === 1 && isFirst) {
      isFirst = false;
      change();
    }
    return call(apiKey, body, options);
  };
}

test.each(["newest", "oldest"])("%s: a concurrent deletion does not hide the remaining records", async (order) => {
  const h = await numbers(100);
  beforeFetch(h, () => (h.engine.byName.get("numbers")!.logs[0]!.start = 50));
  const lines = await h.lines(`order=${order}`);
  expect(lines.filter(({ o }) => o !== undefined)).toHaveLength(50);
  expect(lines.at(-1)!.search).toMatchObject({ state: "done", looked: 100, deleted: 50 });
});

test("a search counts the offsets that were deleted after its cursor", async () => {
  const h = await numbers(100);
  const { next } = (await h.lines("order=oldest&limit=20")).at(-1)!.search!;
  h.engine.byName.get("numbers")!.logs[0]!.start = 50;
  const lines = await h.lines(`order=oldest&cursor=${encodeURIComponent(next)}`);
  expect([lines[0]!.o, lines.at(-1)!.search]).toMatchObject([50, { state: "done", found: 50, deleted: 30 }]);
});

// The first window of a search has 1,000 offsets.
test.each([
  ["oldest", 1, "700 records"],
  ["oldest", 2, "aborted"],
  ["newest", 2, "1000 records"],
])("a download, %s first, that a deletion overtakes at fetch %i: %s", async (order, fetches, outcome) => {
  const h = await serve();
  h.engine.create("numbers");
  for (const _ of [1, 2]) await h.send("POST", "/topics/numbers/records", Array(1_000).fill({ value: 1 }));
  const call = h.engine.call.bind(h.engine);
  let left = fetches;
  h.engine.call = (apiKey, body, options) => {
    if (apiKey === 1 && --left === 0) h.engine.byName.get("numbers")!.logs[0]!.start = 1_300;
    return call(apiKey, body, options);
  };
  const file = h.send("GET", `/topics/numbers/search?order=${order}&download=ndjson`, undefined, STREAMED);
  const count = file.then(({ text }) => `${text.split("\n").length - 1} records`);
  expect(await count.catch(() => "aborted")).toBe(outcome);
});

test("a search ends with an error if its topic is deleted", async () => {
  const h = await numbers(10);
  beforeFetch(h, () => h.engine.byName.delete("numbers"));
  expect((await h.lines("")).at(-1)!.search).toMatchObject({
    state: "failed",
    problem: { detail: "the topic numbers was deleted", retriable: false },
  });
});

test("a filter and cursor that are too long for a URL can be sent in the body", async () => {
  const h = await numbers(10);
  const { next } = (await h.lines("limit=3")).at(-1)!.search!;
  const filter = `offset >= 0 and not ${"日".repeat(1_900)}`;
  const response = await fetch(`${h.app.listeningOrigin}/topics/numbers/search?order=newest`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ filter, cursor: next }),
  });
  const lines = (await response.text()).split("\n");
  expect([response.status, lines.filter((line) => line.startsWith('{"p":')).length]).toEqual([200, 7]);
});

test("a cursor of a deleted topic is rejected", async () => {
  const h = await numbers(10);
  const { next } = (await h.lines("limit=3")).at(-1)!.search!;
  h.engine.create("numbers");
  const { json } = await h.send("GET", `/topics/numbers/search?filter=&cursor=${encodeURIComponent(next)}`);
  expect(json).toMatchObject({ status: 422, errors: [{ pointer: "?cursor" }] });
});

test("a search skips the rest of the range after a damaged batch, and reports the count", async () => {
  const { search, engine, send } = await orders();
  engine.damaged.set("orders-1", 100);
  const { found, last } = await search("filter=alice");
  expect(found).toEqual([542, 442, 342, 242, 142, 42].filter((n) => n % 3 !== 1 || n < 300));
  expect(last).toMatchObject({ state: "done", looked: 600, skipped: 100 });
  const file = send("GET", "/topics/orders/search?filter=alice&download=ndjson", undefined, STREAMED);
  await expect(file, "a file that is not whole").rejects.toThrow("terminated");
});

test("a search decodes only if its filter reads the data, and counts records whose decoding did not finish", async () => {
  let decoded = 0;
  const schema = { id: 1, type: "AVRO", subject: "t-value", version: 1, name: null };
  const decode = (_topic: string, values: readonly Uint8Array[]) => {
    decoded += values.length;
    return Promise.resolve(
      values.map(([, n]) => (n === 2 ? { fault: "over budget", isUnfinished: true } : { schema, json: `{"n":${n}}` })),
    );
  };
  const { send } = await serve({ schemas: () => Promise.resolve({ decode } as never) });
  await send("PUT", "/topics/t", { partitions: 1 });
  const values = ["\0\u0001", "\0\u0002", '{"n":3}', "\0\u0004"];
  await send("POST", "/topics/t/records", { records: values.map((text) => ({ value_text: text })) });
  const search = async (query: string) => {
    const { text } = await send("GET", `/topics/t/search?${query}`, undefined, STREAMED);
    const lines = text
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as Line);
    return { offsets: lines.flatMap(({ o }) => o ?? []), last: lines.at(-1)!.search };
  };
  const byOffset = await search("filter=offset%3E0");
  expect([byOffset.offsets, decoded]).toEqual([[3, 2, 1], 0]);
  expect(byOffset.last).not.toHaveProperty("undecoded");
  expect(await search("filter=value.n%3E1")).toMatchObject({ offsets: [3, 2], last: { state: "done", undecoded: 1 } });
  await expect(search("filter=value.n%3E1&download=ndjson")).rejects.toThrow("terminated");
});

test("a search decodes every record once, and records with an unknown schema in growing batches", async () => {
  const batches: number[] = [];
  const decode = (_topic: string, values: readonly Uint8Array[]) => {
    batches.push(values.length);
    return Promise.resolve(values.map(() => ({ fault: "unknown schema" })));
  };
  const { send } = await serve({ schemas: () => Promise.resolve({ decode } as never) });
  await send("PUT", "/topics/t", { partitions: 1 });
  await send("POST", "/topics/t/records", { records: Array.from({ length: 900 }, () => ({ value_text: "\0abc" })) });
  const { text } = await send("GET", "/topics/t/search?filter=abc&limit=1000", undefined, STREAMED);
  expect(JSON.parse(text.trimEnd().split("\n").at(-1)!)).toMatchObject({ search: { state: "done", found: 900 } });
  expect(batches).toEqual([250, 650]);
});

const AWKWARD = [
  { value: { n: 1 }, key: "=1+2", headers: { reason: 'no, "never"' } },
  { value_text: '{\n  "pretty": 12345678901234567890\n}\n', key: "" },
  { value_text: "@SUM(A1)" },
  { value_text: "" },
  { value_text: "-5", key: "-5" },
  { value_text: "Zoë" },
  { value: null, tombstone: true, key: "gone" },
  { value_text: "null" },
  {
    value_b64: "/wA=",
    key_b64: "/w==",
    headers: [
      ["bytes", "/w==", "base64"],
      ["none", null],
    ],
  },
].map((record, at) => ({ ...record, timestamp: at * 1_000 }));

test("an NDJSON download can be produced again byte for byte", async () => {
  const { send, engine } = await serve();
  for (const name of ["dead", "again"]) engine.create(name);
  await send("POST", "/topics/dead/records", AWKWARD);
  const file = await send("GET", "/topics/dead/search?filter=&order=oldest&download=ndjson", undefined, STREAMED);
  expect(file.headers["content-disposition"]).toBe('attachment; filename="dead.ndjson"');
  expect(file.text.trimEnd().split("\n")).toHaveLength(AWKWARD.length);
  await send("POST", "/topics/again/records", file.text, STREAMED);
  const contents = async (topic: string) =>
    (await send("GET", `/topics/${topic}/records?value_format=base64`)).json["records"];
  expect(await contents("again")).toEqual(await contents("dead"));
});

test("a CSV download prevents formula injection in spreadsheets", async () => {
  const { send, engine } = await serve();
  engine.create("dead");
  await send("POST", "/topics/dead/records", AWKWARD);
  const { text, headers } = await send(
    "GET",
    "/topics/dead/search?filter=&order=oldest&download=csv",
    undefined,
    STREAMED,
  );
  expect(headers["content-type"]).toBe("text/csv; charset=utf-8");
  const cells = [
    '"\'=1+2","{""n"":1}","[[""reason"",""no, \\""never\\""""]]"',
    '"","{\n  ""pretty"": 12345678901234567890\n}\n",',
    ',"\'@SUM(A1)",',
    ',"",',
    '"-5","-5",',
    ',"Zoë",',
    '"gone",,',
    ',"null",',
    '"data:;base64,/w==","data:;base64,/wA=","[[""bytes"",""/w=="",""base64""],[""none"",null]]"',
  ].map((rest, at) => `0,${at},1970-01-01T00:00:0${at}.000Z,${rest}\r\n`);
  expect(text).toBe(`partition,offset,time,key,value,headers\r\n${cells.join("")}`);
});

test("a lookup fails if it reaches a damaged batch", async () => {
  const { engine, send } = await serve();
  await send("PUT", "/topics/stock", { partitions: 2 });
  const write = (partition: number, key: string, value: number) =>
    send("POST", `/topics/stock/partitions/${partition}/records`, { key, value });
  for (const [value, key] of ["a", "b", "a"].entries()) await write(1, key, value);
  await write(0, "c", 7);
  engine.damaged.set("stock-1", 2);
  const lookUp = (query: string) => send("GET", `/topics/stock/records?${query}`);

  for (const key of ["a", "b", "absent"])
    expect((await lookUp(`key=${key}&limit=1`)).json, key).toMatchObject({ kafka_error: "CORRUPT_MESSAGE" });
  const byKey = await send("GET", "/topics/stock/search?latest_by_key=1", undefined, STREAMED);
  expect(JSON.parse(byKey.text)).toMatchObject({
    search: { state: "failed", problem: { kafka_error: "CORRUPT_MESSAGE" } },
  });
  for (const query of ["key=c", "key=a&order=oldest", "order=newest", "key=c&accept=application/x-ndjson"])
    expect((await lookUp(query)).json, query).toMatchObject({ kafka_error: "CORRUPT_MESSAGE" });
  expect((await lookUp("key=c&partitions=0")).json).toMatchObject({ records: [{ value: 7 }] });
});

test("a search repeats a fetch for which the broker gave up waiting for its disk", async () => {
  const { search, engine } = await orders();
  const now = performance.now.bind(performance);
  let waitedMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => now() + waitedMs);
  const restore = interceptCalls(engine, ApiKey.Fetch, async (send) => {
    restore();
    const outcome = await send();
    if (!outcome.ok) throw new Error(outcome.reason);
    waitedMs += 1_500;
    for (const { partitions } of (outcome.body as FetchResponse).responses)
      for (const partition of partitions) Object.assign(partition, { records: null });
    return outcome;
  });
  expect((await search("filter=alice")).found).toEqual([542, 442, 342, 242, 142, 42]);
  expect(waitedMs).toBe(1_500);
});
