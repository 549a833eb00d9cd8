import { afterEach, expect, test, vi } from "vitest";
import { TokenSource } from "./token-source.ts";
import { watchTable } from "./watch-table.ts";

afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

const COLUMNS = 'event: columns\ndata: {"columns":[{"name":"__proto__"},{"name":"W"}],"expires_by":"W"}\n\n';
const event = (name: string, data = "{}", id = "") => `event: ${name}\n${id && `id: ${id}\n`}data: ${data}\n\n`;
const stream = (...events: string[]) => new Response(COLUMNS + events.join(""));
const problem = (status: number, more = {}) => Response.json({ type: "t", status, detail: "no", ...more }, { status });

test("a watch waits for its table, resumes, never shows part of a snapshot, and ends when it is rejected", async () => {
  const missing = () => problem(404, { error_code: 40400 });
  const responses = [
    missing(),
    problem(401),
    stream(event("rows", '{"rows":[["a",1],["b",9007199254740993]],"keys":["a","b"]}', "c1")),
    problem(503, { retriable: true }),
    stream(
      event("caught-up", "{}", "c2"),
      event("rows", '{"rows":[["c",4]],"keys":["c"]}', "merged with the next"),
      event("rows", '{"rows":[["b",null],["c",5]],"keys":["b","c"],"deleted":[0],"expired_before":2}', "c3"),
      event("stale"),
      event("reset", "{}", "c4"),
      event("rows", '{"rows":[["d",6]],"keys":["d"]}', "c5"),
      event("caught-up", "{}", "c6"),
      event("error"),
    ),
    missing(),
    problem(403),
  ];
  const requests: string[] = [];
  vi.spyOn(globalThis, "fetch").mockImplementation(async (url, init) => {
    requests.push(`${url as string} ${new Headers(init!.headers).get("authorization")}`);
    return responses.shift()!;
  });
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const seen: unknown[] = [];
  let issued = 0;
  void watchTable((rows, texts) => seen.push([rows.map((row) => Object.values(row)[0]).join(""), texts[1]]), {
    url: "u",
    tokens: new TokenSource(() => `t${++issued}`),
    signal: new AbortController().signal,
    onCurrent: (isCurrent) => seen.push(isCurrent),
    onError: ({ status }) => seen.push(status),
  });
  while (seen.at(-1) !== 403) await vi.advanceTimersByTimeAsync(500);
  const exact = '{"__proto__":"b","W":9007199254740993}';
  const [c, d, none] = ["c", "d", ""].map((keys) => [keys, undefined]);
  expect(seen).toEqual([["ab", exact], true, c, false, d, true, false, none, 403]);
  expect(requests.map((request) => request.replace(" Bearer", ""))).toEqual([
    "u t1",
    "u t1",
    "u t2",
    "u?cursor=c1 t2",
    "u?cursor=c1 t2",
    "u?cursor=c6 t2",
    "u t2",
  ]);
});
