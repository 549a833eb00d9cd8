import { crc32 } from "node:zlib";
import { startSource, type TestedSource } from "@vitrine/connect/testing";
import { randomBelow, seededRandom } from "@vitrine/core";
import { expect, onTestFinished, test, vi } from "vitest";
import { startListServer } from "../../test/list-server.ts";
import { httpSource } from "./http-source.ts";

const start = (url: string, more: Record<string, string> = {}, offsets: TestedSource["offsets"] = new Map()) => {
  const common = {
    "kafka.topic": "t",
    "http.timer.interval.millis": "1",
    "http.response.record.offset.pointer": "/id",
  };
  return startSource(httpSource, { ...common, "http.request.url": url, ...more }, { offsets });
};
const ids = async (source: TestedSource, count: number) =>
  (await source.next(count)).map(({ value }) => (value.value as { id: unknown }).id);
const NO_OVERLAP = { "http.offset.overlap.ms": "0" };
const json = (value: unknown) => ({ body: JSON.stringify(value) });

test("IO34 a next link to another origin is not requested", async () => {
  await using other = await startListServer(() => json([]));
  await using server = await startListServer(() => ({ headers: { link: `<${other.url}/2>; rel=next` }, body: "[]" }));
  const source = await start(server.url, { "http.headers.authorization": "Bearer secret" });
  await expect(source.next(1)).rejects.toThrow(`links to a next page at ${other.url}, which is not followed`);
  expect(other.requests).toEqual([]);
  await source.stop();
});

test("IO34 pages that are announced but cannot be requested fail the task, unless paging is off", async () => {
  await using server = await startListServer(() => json({ data: [{ id: 9 }, { id: 8 }], meta: { next_cursor: "x" } }));
  const settings = { "http.response.list.pointer": "/data" };
  await expect((await start(server.url, settings)).next(1)).rejects.toThrow("more pages at /meta/next_cursor");
  expect(await ids(await start(server.url, { ...settings, "http.response.next.page.pointer": "none" }), 2)).toEqual([
    8, 9,
  ]);
});

test("IO34 with DESC, pages behind the stored position are not requested", async () => {
  let newest = 6;
  await using server = await startListServer(({ url }) => {
    const from = Number(url.searchParams.get("before") ?? newest + 1) - 1;
    const link =
      from > 2 ? { link: `</a,b>; title="rel=next, x"; rel="prev", <?before=${from - 1}>; rel="last next"` } : {};
    return { headers: link, ...json([{ id: from }, { id: from - 1 }]) };
  });
  const source = await start(server.url, { ...NO_OVERLAP, "http.response.list.order.direction": "desc" });
  expect(await ids(source, 6)).toEqual([1, 2, 3, 4, 5, 6]);
  newest = 8;
  server.requests.length = 0;
  expect(await ids(source, 2)).toEqual([7, 8]);
  expect(server.requests.map(({ url }) => url.search)).toEqual(["", "?before=7"]);
});

test("IO34 a list without an offset field is written with all its pages when one of them changes", async () => {
  let last = "c";
  await using server = await startListServer(({ url }) =>
    json(url.search === "" ? { results: [{ id: "a" }], next: "?page=2" } : { results: [{ id: last }], next: null }),
  );
  const settings = { "kafka.topic": "t", "http.request.url": server.url, "http.timer.interval.millis": "1" };
  const source = await startSource(httpSource, { ...settings, "http.response.list.pointer": "/results" });
  expect(await ids(source, 2)).toEqual(["a", "c"]);
  const next = ids(source, 2);
  await expect.poll(() => server.requests.length, { interval: 5 }).toBeGreaterThan(5);
  last = "b";
  expect(await next).toEqual(["a", "b"]);
});

test("IO36 an item that moves to an earlier page between two requests is not skipped", async () => {
  const list = [1, 2, 3, 4].map((id) => ({ id }));
  await using server = await startListServer(({ url }) => {
    if (url.search === "") return { headers: { link: "<?page=2>; rel=next" }, ...json(list.slice(0, 2)) };
    if (list[0]!.id === 1) list.shift();
    return json(list.slice(2));
  });
  expect(await ids(await start(server.url), 1)).toEqual([1, 2, 3, 4]);
});

test("IO35 equal times on both sides of a page limit are read from a server that excludes the given time", async () => {
  const list = [1, 2, 3, 3, 4, 5].map((second, id) => ({ id, at: `2026-01-01T00:00:0${second}Z` }));
  await using server = await startListServer(({ url }) =>
    json(list.filter(({ at }) => at > url.searchParams.get("after")!).slice(0, 3)),
  );
  const source = await start(`${server.url}/?after=\${offset}`, { "http.response.record.offset.pointer": "/at" });
  expect(await ids(source, 6)).toEqual([0, 1, 2, 3, 4, 5]);
});

test("IO37 a position of the previous release resumes; one of another request does not", async () => {
  await using server = await startListServer(() => json([{ id: 1 }, { id: 2 }, { id: 3 }]));
  const stored = { mark: 2, seen: [crc32('{"id":2}')], etag: null, sum: 1 };
  const first = await start(server.url, {}, new Map([[JSON.stringify({ url: server.url }), stored]]));
  expect(await ids(first, 1)).toEqual([3]);
  expect(await ids(await start(`${server.url}/other`, {}, first.offsets), 1)).toEqual([1, 2, 3]);
  expect(await ids(await start(server.url, { "http.request.params": "shop=2" }, first.offsets), 1)).toEqual([1, 2, 3]);
});

test("castorm's named offsets, parameters, body template and Basic authentication", async () => {
  await using server = await startListServer(({ body }) =>
    json({
      hits: [body.includes('"0"') ? { _id: 'a"', t: 5, _source: { id: 1 } } : { _id: "b", t: 6, _source: { id: 2 } }],
    }),
  );
  const source = await start(server.url, {
    ...NO_OVERLAP,
    "http.request.method": "POST",
    "http.request.params": "q=updated >= ${offset.timestamp} & size=1",
    "http.request.body": '{"after":[${offset.timestamp},"${offset.key}"]}',
    "http.offset.initial": "timestamp=1, key=0",
    "http.response.list.pointer": "/hits",
    "http.response.record.pointer": "/_source",
    "http.response.record.offset.pointer": "key=/_id, timestamp=/t",
    "http.auth.type": "Basic",
    "http.auth.user": "u",
    "http.auth.password": "p",
  });
  expect((await source.next(2)).map(({ key, value }) => [key!.value, value.value])).toEqual([
    ['a"', { id: 1 }],
    ["b", { id: 2 }],
  ]);
  expect(server.requests.map(({ url, body, headers }) => [url.search, body, headers.authorization])).toEqual([
    ["?q=updated%20%3E%3D%201&size=1", '{"after":[1,"0"]}', "Basic dTpw"],
    ["?q=updated%20%3E%3D%205&size=1", '{"after":[5,"a\\""]}', "Basic dTpw"],
  ]);
});

test("IO30 a body must be UTF-8, whichever charset it declares", async () => {
  await using server = await startListServer(({ url }) => ({
    body: Buffer.from('[{"id":"é"}]', url.search === "" ? "latin1" : "utf8"),
    headers: { "content-type": "text/json; charset=iso-8859-1" },
  }));
  await expect((await start(server.url)).next(1)).rejects.toThrow("is not valid UTF-8");
  expect(await ids(await start(`${server.url}/?utf8`), 1)).toEqual(["é"]);
});

test.each(["asc", "desc"])(
  "a growing %s list is written once and in order, across pages and restarts",
  async (order) => {
    const random = seededRandom(order.length);
    const list: { id: string; sequence: number; owner: string; at: number; data: { total: number } }[] = [];
    // The server ignores the offset parameters, so the task itself has to skip the old items.
    await using server = await startListServer(({ url }) => {
      const from = Number(url.searchParams.get("cursor") ?? 0);
      const items = (order === "asc" ? list : list.toReversed()).slice(from, from + 6);
      const headers = from + 6 < list.length ? { link: `<?cursor=${from + 6}>; rel=next` } : {};
      return { headers, ...json({ items }) };
    });
    const settings = {
      ...NO_OVERLAP,
      "kafka.topic": "orders",
      "http.request.params": "since=${offset.sequence}&id=${offset.id}",
      "http.offset.initial": "sequence=7, id=none",
      "http.response.list.pointer": "/items",
      "http.response.list.order.direction": order,
      "http.response.record.pointer": "/data",
      "http.response.record.key.pointer": "/owner",
      "http.response.record.timestamp.pointer": "/at",
      "http.response.record.offset.pointer": "sequence=/sequence, id=/id",
    };
    let source = await start(server.url, settings);
    for (let round = 0; round < 6; round++) {
      const previous = list.at(-1);
      const added = Array.from({ length: 2 + randomBelow(random, 3) }, (_, index) => {
        const number = list.length + index;
        const at = 1_700_000_000_000 + randomBelow(random, 1_000_000);
        return {
          id: `id-${number}`,
          sequence: 100 + 3 * number,
          owner: `owner-${number}`,
          at,
          data: { total: -1 - number },
        };
      });
      list.push(...added);
      server.requests.length = 0;
      const records = await source.next(added.length);

      expect(
        records.map(({ topic, key, value, timestampMs }) => [topic, key!.value, value.value, timestampMs]),
      ).toEqual(added.map(({ owner, data, at }) => ["orders", owner, data, at]));
      expect(server.requests[0]!.url.searchParams.get("id")).toBe(previous?.id ?? "none");
      // If the task stops within a batch, it must read the whole batch again, so only the last record moves the offset.
      const offsets = records.map(({ sourceOffset }) => [sourceOffset["mark"], sourceOffset["values"]]);
      const offsetOf = (item: typeof previous) => (item ? [item.sequence, { id: item.id }] : [null, undefined]);
      expect(offsets).toEqual([...added.slice(1).map(() => offsetOf(previous)), offsetOf(added.at(-1))]);
      if (round % 2 === 0) continue;
      await source.stop();
      source = await start(server.url, settings, source.offsets);
    }
    await source.stop();
  },
);

test.each(["http.request.params", "http.request.body"])("an ETag is not sent once %s has changed", async (setting) => {
  let id = 0;
  await using server = await startListServer(() => ({ headers: { etag: '"same"' }, ...json([{ id: ++id }]) }));
  const source = await start(server.url, {
    ...NO_OVERLAP,
    "http.request.method": "POST",
    [setting]: "after=${offset}",
  });
  expect(await ids(source, 2)).toEqual([1, 2]);
  expect(server.requests.map(({ headers }) => headers["if-none-match"])).toEqual([undefined, undefined]);
  await source.stop();
});

test.each([
  ["http.response.record.pointer", "/data", "an item has nothing at /data (http.response.record.pointer)"],
  ["http.response.record.timestamp.pointer", "/at", /^x{100} \(http.response.record.timestamp.pointer\) is not a time/],
])("an item that does not fit %s fails the task", async (setting, pointer, message) => {
  await using server = await startListServer(() => json([{ id: 1, at: "x".repeat(150) }]));
  const source = await start(server.url, { [setting]: pointer });
  await expect(source.next(1)).rejects.toThrow(message);
  await source.stop();
});

test.each([4, Infinity].flatMap((limit) => ["id", "at"].map((field) => ({ field, limit }))))(
  "IO38 items that appear late are written once, by $field and from a server that returns $limit",
  async ({ field, limit }) => {
    const random = seededRandom(field.charCodeAt(0) + Math.min(limit, 9));
    const list: { id: number; at: string }[] = [];
    const hidden: typeof list = [];
    let views = 0;
    await using server = await startListServer(({ url }) => {
      const after = url.searchParams.get("after")!;
      const later = list.filter(({ id, at }) => (field === "id" ? id > Number(after) : at > after));
      const newestId = Math.max(...(written as number[]));
      const items = later.toSorted((one, other) => one.id - other.id).slice(0, limit);
      // An item that was written may change in other fields.
      return json(
        items.map((item) => ({ ...item, views: written.includes(item.id) && item.id < newestId - 1 ? views++ : 0 })),
      );
    });
    const written: unknown[] = [];
    const settings = { "http.response.record.offset.pointer": `/${field}`, "http.response.record.key.pointer": "/id" };
    const url = `${server.url}/?after=\${offset}`;
    let source = await start(url, settings);
    for (let id = 1; id <= 60; id++) {
      const item = { id, at: new Date(1_700_000_000_000 + (id >> 1) * 1000).toISOString() };
      (randomBelow(random, 3) === 0 ? hidden : list).push(item);
      if (randomBelow(random, 3) === 0) list.push(...hidden.splice(randomBelow(random, 3), 1));
      if (id === 60) list.push(...hidden);
      else if (randomBelow(random, 3) > 0) continue;
      written.push(...(await ids(source, list.length - written.length)));
      if (randomBelow(random, 3) > 0) continue;
      await source.stop();
      source = await start(url, settings, source.offsets);
    }
    await source.stop();
    expect(written).not.toEqual(written.toSorted((one, other) => Number(one) - Number(other)));
    expect(written.toSorted((one, other) => Number(one) - Number(other))).toEqual(
      Array.from(list.keys(), (at) => at + 1),
    );
  },
);

test("IO38 an overlap that has expired is read once more, and then no longer", async () => {
  const list = [{ id: 1 }, { id: 3 }];
  await using server = await startListServer(({ url }) =>
    json(list.filter(({ id }) => id > Number(url.searchParams.get("after")))),
  );
  const source = await start(`${server.url}/?after=\${offset}`);
  await ids(source, 2);
  list.push({ id: 2 });
  const clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 3_600_000);
  onTestFinished(() => clock.mockRestore());
  expect(await ids(source, 1)).toEqual([2]);
  list.push({ id: 4 });
  server.requests.length = 0;
  expect(await ids(source, 1)).toEqual([4]);
  list.push({ id: 5 });
  expect(await ids(source, 1)).toEqual([5]);
  expect(server.requests.map(({ url }) => url.search)).toEqual(["?after=3", "?after=3"]);
  await source.stop();
});
