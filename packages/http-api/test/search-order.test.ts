import { seededRandom } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { serve } from "./harness.ts";

const STREAMED = { "content-type": "application/x-ndjson" };

interface Written {
  readonly partition: number;
  readonly timestamp: number;
  readonly value: { readonly n: number; readonly pad?: string };
}

interface Line {
  readonly v?: Written["value"];
  readonly search?: { readonly state: string; readonly next: string; readonly end: string };
}

async function topicWith(records: readonly Written[], partitions = 3) {
  const { send, engine } = await serve();
  await send("PUT", "/topics/t", { partitions });
  const write = async (more: readonly Written[]) => {
    const batch = more[0]?.value.pad ? 10 : 200;
    for (let at = 0; at < more.length; at += batch)
      expect((await send("POST", "/topics/t/records", more.slice(at, at + batch))).status).toBeLessThan(202);
  };
  await write(records);
  const lines = async (query: string) => {
    const { text } = await send("GET", `/topics/t/search?${query}`, undefined, STREAMED);
    return text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as Line]));
  };
  const search = async (query: string) => {
    const all = await lines(query);
    return { found: all.flatMap(({ v }) => v?.n ?? []), last: all.at(-1)!.search!, lines: all };
  };
  return { engine, write, lines, search };
}

const numbered = (count: number, partitionOf: (n: number) => number, pad = ""): Written[] =>
  Array.from({ length: count }, (_, n) => ({ partition: partitionOf(n), timestamp: n, value: { n, pad } }));

test.each([1, 2])(
  "partitions of very different density are merged by timestamp on every page (seed %i)",
  async (seed) => {
    const source = seededRandom(seed);
    const random = () => source.nextUint32() / 2 ** 32;
    const records = numbered(4_000, (n) => (n > 3_000 && random() < 0.5 ? 2 : random() < 0.9 ? 0 : 1));
    const { search } = await topicWith(records);
    const [from, until] = [Math.floor(random() * 500), 3_500 + Math.floor(random() * 500)];
    const wanted = records.slice(from, until).map(({ value }) => value.n);
    for (const order of ["oldest", "newest"])
      for (const [filter, matches] of [
        ["", () => true],
        ["value.n+endswith+7", (n: number) => n % 10 === 7],
      ] as const) {
        const found: number[] = [];
        for (let cursor: string | null = ""; cursor !== null;) {
          const page = await search(
            `filter=${filter}&order=${order}&timestamp=${from}&until=${until}&limit=1500${cursor}`,
          );
          found.push(...page.found);
          cursor = page.last.state === "done" ? null : `&cursor=${page.last.next}`;
        }
        expect(found).toEqual((order === "oldest" ? wanted : wanted.toReversed()).filter(matches));
      }
  },
);

test.each(["oldest", "newest"])(
  "%s: large matches are held a few megabytes at a time, and none is lost",
  async (order) => {
    const records = numbered(300, (n) => (n % 30 === 0 ? 1 : 0), "x".repeat(50_000));
    const { search } = await topicWith(records);
    const { found, lines } = await search(`order=${order}`);
    expect(order === "oldest" ? found : found.toReversed()).toEqual(records.map(({ value }) => value.n));
    // A status line follows the records of each step.
    const steps = lines
      .map((line) => (line.search === undefined ? "r" : " "))
      .join("")
      .split(" ");
    expect(Math.max(...steps.map((step) => step.length)) * 50_000).toBeLessThan(4_000_000);
  },
);

test("a time range also finds records that were written after one with a later timestamp", async () => {
  const { search } = await topicWith([10, 99, 20, 5, 30].map((n) => ({ partition: 0, timestamp: n, value: { n } })));
  expect((await search("order=oldest&timestamp=10&until=30")).found).toEqual([10, 20]);
});

test("with the end of a search, a download has what the search matched and nothing written since", async () => {
  const records = numbered(6, (n) => n % 3);
  const { search, write, lines } = await topicWith(records);
  const { found, last } = await search("timestamp=2");
  expect(found).toEqual([5, 4, 3, 2]);
  await write(records);
  const file = await lines(`timestamp=2&end=${last.end}&order=oldest&download=ndjson&keep_partition=1`);
  expect(file).toEqual(records.slice(2));
  expect((await search(`partitions=1&start=1:1&end=${last.end}`)).found).toEqual([4]);
});

test("a preview truncates long values and reports their size", async () => {
  const { lines } = await topicWith(numbered(1, () => 2, "x".repeat(100)));
  expect((await lines("preview=6"))[0]).toMatchObject({ p: 2, v: '{"n":0', enc: "text", size: 116 });
});

test("searches and downloads by time find every late record, however far behind it was written", async () => {
  const random = seededRandom(Number(process.env["VITRINE_TEST_SEED"] ?? 1));
  const below = (limit: number) => random.nextUint32() % limit;
  const records = numbered(15_000, () => (below(10) > 0 ? 0 : 1 + below(2))).map((record) =>
    below(50) === 0 ? { ...record, timestamp: below(2_000) } : record,
  );
  const { search, lines } = await topicWith(records);
  const [from, until] = [below(500), 1_000 + below(500)];
  const wanted = records.filter(({ timestamp }) => timestamp >= from && timestamp < until);
  for (const order of ["oldest", "newest"]) {
    const range = `order=${order}&timestamp=${from}&until=${until}`;
    const found: number[] = [];
    for (let cursor: string | null = ""; cursor !== null;) {
      const page = await search(`${range}&limit=400${cursor}`);
      found.push(...page.found);
      cursor = page.last.state === "done" ? null : `&cursor=${page.last.next}`;
    }
    expect(found.toSorted((a, b) => a - b)).toEqual(wanted.map(({ value }) => value.n));
    const file = (await lines(`${range}&download=ndjson&keep_partition=1`)) as Written[];
    expect(file.toSorted((a, b) => a.value.n - b.value.n)).toEqual(wanted);
  }
});

test("skip_late ends a partition at its first record at or after until", async () => {
  const { search, write } = await topicWith([]);
  // The memory engine looks up times by batch.
  for (const n of [10, 20, 99, 15]) await write([{ partition: 0, timestamp: n, value: { n } }]);
  expect(await search("until=30&skip_late=1")).toMatchObject({ found: [20, 10], last: { state: "done", total: 2 } });
});

test.each(["oldest", "newest"])("%s: empty partitions cause no additional fetches", async (order) => {
  const fetchesWith = async (partitions: number) => {
    const records = numbered(40, () => 0, "x".repeat(90_000));
    const { engine, search } = await topicWith(records, partitions);
    const call = vi.spyOn(engine, "call");
    expect((await search(`order=${order}`)).found).toHaveLength(40);
    return call.mock.calls.filter(([apiKey]) => apiKey === 1).length;
  };
  expect(await fetchesWith(300)).toBe(await fetchesWith(1));
});
