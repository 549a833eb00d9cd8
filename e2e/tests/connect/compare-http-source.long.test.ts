/**
 * The HTTP source against a model: a local list API that pages, sorts and formats in seeded ways, gains and loses items
 * between requests, and fails now and then, while the task crashes. Every item that stays in the list must be written.
 */
import { startSource, type TestedSource } from "@vitrine/connect/testing";
import { type ListResponse, startListServer } from "@vitrine/connectors/list-server";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, test } from "vitest";
import { source } from "../../fixtures/connect/connector-servers.ts";

const FIRST_SEED = Number(process.env["VITRINE_TEST_SEED"] ?? 1);
const START_MS = Date.UTC(2025, 11, 31, 23, 59, 40);
const ITEMS = 60;

interface MarkFormat {
  /** The JSON of the mark of the item with this number, created at this tick. Several items share a tick. */
  readonly json: (tick: number, number: number) => string;
  readonly tickOf: (mark: string) => number;
  readonly isUnique?: true;
}

const ticksOf = (stepMs: number) => (mark: string) => (Date.parse(mark) - START_MS) / stepMs;
const FORMATS: readonly MarkFormat[] = [
  {
    json: (tick) => String(2n ** 53n + BigInt(tick)),
    tickOf: (mark) => Number(BigInt(mark) - 2n ** 53n),
    isUnique: true,
  },
  { json: (tick) => `"${90 + tick}"`, tickOf: (mark) => Number(mark) - 90, isUnique: true },
  { json: (tick) => `"${new Date(START_MS + tick * 250).toISOString().replace(/\.?0*Z/, "Z")}"`, tickOf: ticksOf(250) },
  { json: (tick) => `"${new Date(START_MS + tick * 3_600_000).toUTCString()}"`, tickOf: ticksOf(3_600_000) },
  {
    json(tick, number) {
      const local = new Date(START_MS + tick * 1000 + ((number % 5) - 2) * 3_600_000).toISOString().slice(0, 19);
      return `"${local}${["-02:00", "-01:00", "Z", "+01:00", "+02:00"][number % 5]}"`;
    },
    tickOf: ticksOf(1000),
  },
];

test.each(Array.from({ length: 60 }, (_, i) => FIRST_SEED + i))("IO34 no item is skipped, seed %i", async (seed) => {
  const random = seededRandom(seed);
  const below = (end: number) => randomBelow(random, end);
  const format = FORMATS[seed % FORMATS.length]!;
  const paging = (["link", "url", "cursor"] as const)[seed % 3]!;
  const [isNewestFirst, isFiltered, isExclusive, spills] = [
    below(2) === 0,
    below(3) > 0,
    below(2) === 0,
    below(4) === 0,
  ];
  const pageSize = 2 + below(6);
  let items: { readonly number: number; readonly tick: number }[] = [];
  let [created, tick, failures] = [0, 0, 0];
  const create = (count: number) => {
    // A server that excludes the given time can never return a later item with that time.
    if (isExclusive) tick++;
    for (let i = 0; i < count && created < ITEMS; i++) {
      tick += format.isUnique ? 1 : Number(below(3) === 0);
      items.push({ number: created++, tick });
    }
  };
  create(25);
  const written: number[] = [];
  const missing = () => items.map(({ number }) => number).filter((number) => !written.includes(number));
  await using server = await startListServer(({ url }): ListResponse => {
    // Ends the wait for an item that was skipped.
    if (server.requests.length > 3000) return { status: 400, body: `not written: ${missing().join()}` };
    if (below(6) === 0 || url.searchParams.size === 1) create(below(5));
    // Numbered pages shift when an item is deleted. Only a list that fits into memory is then read again.
    if (!spills && created < ITEMS && below(25) === 0) items = items.toSpliced(below(items.length), 1);
    if (below(20) === 0 && ++failures < 5) return { status: 503 };
    const since = url.searchParams.get("since") ?? "";
    const from = since === "" || !isFiltered ? -1 : format.tickOf(since) + Number(isExclusive);
    const matching = items.filter((item) => item.tick >= from);
    const sorted = isNewestFirst ? matching.toReversed() : matching;
    const [page, cursor] = [Number(url.searchParams.get("page")), url.searchParams.get("cursor")];
    const after = Number(cursor?.slice("a+/".length));
    const rest =
      cursor === null
        ? sorted.slice(page * pageSize)
        : sorted.filter(({ number }) => (isNewestFirst ? number < after : number > after));
    const shown = rest.slice(0, pageSize);
    url.searchParams.set("page", String(page + 1));
    const hasNext = rest.length > pageSize;
    const next = { link: null, url: url.href, cursor: `a+/${shown.at(-1)?.number}` }[paging];
    const data = shown.map((item) => `{"number":${item.number},"mark":${format.json(item.tick, item.number)}}`);
    return {
      headers: hasNext && paging === "link" ? { link: `<${url.search}>; rel="next"` } : {},
      body: `{"data":[${data.join()}],"next":${JSON.stringify(hasNext ? next : null)}}`,
    };
  });
  const settings = {
    "kafka.topic": "t",
    "http.request.url": `${server.url}/?since=\${offset}`,
    "http.response.list.pointer": "/data",
    "http.response.record.offset.pointer": "/mark",
    "http.timer.interval.millis": "1",
    ...(paging === "cursor" && {
      "http.response.next.page.pointer": "/next",
      "http.request.cursor.parameter": "cursor",
    }),
    ...(isNewestFirst && below(2) === 0 && { "http.response.list.order.direction": "DESC" }),
    ...(spills && { "http.response.max.bytes": String(130 + 54 * pageSize) }),
  };
  let task: TestedSource = await startSource(source("HttpSource"), settings);
  for (let crashes = 0; created < ITEMS || missing().length > 0;) {
    const records = await task.next(1).catch((error: Error & { retriable?: boolean }) => {
      if (error.retriable !== true) throw error;
      return [];
    });
    written.push(...records.map(({ value }) => (value.value as { number: number }).number));
    if (below(3) > 0 || ++crashes > 6) continue;
    await task.stop();
    task = await startSource(source("HttpSource"), settings, { offsets: task.offsets });
  }
  await task.stop();
  expect(missing()).toEqual([]);
  if (!spills) expect(written).toHaveLength(new Set(written).size);
});
