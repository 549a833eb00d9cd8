/** Snapshots and event lists of a gateway with real brokers, compared with the topics that the test created. */
import { createParser } from "eventsource-parser";
import { expect, test } from "vitest";
import { startGateway } from "../../../test/small-gateway.ts";

interface Snapshot {
  readonly view: string;
  readonly rows: readonly unknown[][];
}
interface Events {
  readonly data: readonly { readonly e: { readonly topic?: string } }[];
  readonly next: string;
}

test("each view has its own rows, now and in the past, and events continue from their cursor", async () => {
  const { createTopic, get, send, status } = await startGateway();
  const json = { accept: "application/json" };
  await createTopic("orders", [0, 0]);
  const { next: cursor } = await get<Events>("/cluster/events");
  const { last } = await get<{ last: { at: number } }>("/cluster/history");
  await createTopic("users", [0, 0, 0]);
  await createTopic("refunds", [0]);
  const sizes = async (query: string) =>
    (await get<Snapshot[]>(`/live?${query}`, json)).map(({ view, rows }) => `${view} ${rows.length}`);
  expect(await sizes("view=topic:users&view=topics&view=topic:orders")).toEqual([
    "topic:users 3",
    "topics 3",
    "topic:orders 2",
  ]);
  expect(await sizes(`view=topics&view=topic:orders&at=${last.at}`)).toEqual(["topics 1", "topic:orders 2"]);

  const topics = async (query: string, headers = {}) => {
    const { data } = await get<Events>(`/cluster/events?${query}`, headers);
    return [...new Set(data.flatMap(({ e }) => e.topic ?? []))];
  };
  expect(await topics("from=earliest")).toEqual(["orders", "users", "refunds"]);
  expect(await topics(`from=${cursor}&limit=1`)).toEqual(["users"]);
  expect(await topics("from=earliest", { "last-event-id": cursor })).toEqual(["users", "refunds"]);
  const { text } = await send("GET", `/cluster/events?from=${cursor}`, undefined, { accept: "application/x-ndjson" });
  expect(JSON.parse(`[${text.trim().replaceAll("\n", ",")}]`)).toEqual(
    (await get<Events>(`/cluster/events?from=${cursor}`)).data,
  );
  for (const query of ["limit=0", "limit=1&limit=2", "follow=maybe", "unknown=1"])
    expect(await status("GET", `/cluster/events?${query}`), query).toBe(422);
});

test("a stream of several views names each snapshot's view", async () => {
  const { createTopic, finish, open } = await startGateway();
  await createTopic("orders", [0, 0]);
  await createTopic("users", [0, 0, 0]);
  const response = await open("GET", "/live?view=topic:users&view=topic:orders", { accept: "text/event-stream" });
  const readSnapshots = async () => {
    const found: Snapshot[] = [];
    const parser = createParser({ onEvent: ({ event, data }) => event === "snap" && found.push(JSON.parse(data)) });
    for await (const chunk of response) {
      parser.feed(String(chunk));
      if (found.length === 2) break;
    }
    return found;
  };
  const snapshots = await finish(readSnapshots());
  expect(snapshots.map(({ view, rows }) => `${view} ${rows.length}`)).toEqual(["topic:users 3", "topic:orders 2"]);
});
