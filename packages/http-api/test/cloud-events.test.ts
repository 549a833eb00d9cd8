/** CloudEvents over HTTP, and their Kafka binding in the log. */
import { expect, test } from "vitest";
import { serve } from "./harness.ts";
import type { Harness } from "./harness.ts";

const EVENT = { "ce-specversion": "1.0", "ce-type": "made", "ce-source": "/shop", "ce-id": "1" };

async function recordsOf({ send }: Harness): Promise<{ value: unknown; headers: [string, string][] }[]> {
  const { json } = await send("GET", "/topics/t/records");
  return json["records"] as unknown as { value: unknown; headers: [string, string][] }[];
}

test("binary mode: an event round-trips with percent-decoded attributes and its content type", async () => {
  const h = await serve();
  const subject = "Euro%20%E2%82%AC%20%F0%9F%98%80%2520%22";
  const headers = { ...EVENT, "ce-subject": subject, "content-type": "application/json; charset=UTF-8" };
  expect((await h.send("POST", "/topics/t/values?key=k", '{"a":1}', headers)).status).toBe(201);
  expect(await recordsOf(h)).toMatchObject([
    {
      key: "k",
      value: { a: 1 },
      headers: [
        ["content-type", "application/json; charset=UTF-8"],
        ["ce_specversion", "1.0"],
        ["ce_type", "made"],
        ["ce_source", "/shop"],
        ["ce_id", "1"],
        ["ce_subject", 'Euro € 😀%20"'],
      ],
    },
  ]);
  const read = await h.send("GET", "/topics/t/partitions/0/records/0/value");
  expect(read).toMatchObject({ status: 200, text: '{"a":1}', headers });
});

test.each([
  ["100%", "100%"],
  ['"a \\"b\\" c"', 'a "b" c'],
  [Buffer.from("Zoë").toString("latin1"), "Zoë"],
  ["Zo\u00eb", "Zoë"],
  ["%7a%6F", "zo"],
])("accepts the legacy attribute encoding %j", async (sent, stored) => {
  const h = await serve();
  await h.send("POST", "/topics/t/values", "x", { ...EVENT, "ce-subject": sent });
  expect((await recordsOf(h))[0]!.headers.at(-1)).toEqual(["ce_subject", stored]);
});

test("percent-encoded invalid UTF-8 is rejected", async () => {
  const h = await serve();
  const response = await h.send("POST", "/topics/t/values", "x", { ...EVENT, "ce-subject": "%C0%A0" });
  expect(response).toMatchObject({
    status: 400,
    json: { detail: "%C0%A0 in ce-subject is not percent-encoded UTF-8" },
  });
});

test("an event without data round-trips as a record with a null value", async () => {
  const h = await serve();
  await h.send("POST", "/topics/t/values", "", EVENT);
  expect(await recordsOf(h)).toMatchObject([{ value: null, tombstone: true }]);
  expect(await h.send("GET", "/topics/t/partitions/0/records/0/value")).toMatchObject({
    status: 200,
    text: "",
    headers: EVENT,
  });
});

test("a structured event is one record, and a batch is one record per event", async () => {
  const h = await serve();
  const event = (id: string) => ({ specversion: "1.0", type: "made", source: "/shop", id, data: { n: 1.0 } });
  const type = "application/cloudevents+json; charset=UTF-8";
  await h.send("POST", "/topics/t/values", event("1"), { "content-type": type });
  const batch = [event("2"), event("3")];
  const sent = await h.send("POST", "/topics/t/values", batch, {
    "content-type": "application/cloudevents-batch+json",
  });
  expect(sent).toMatchObject({ status: 200, json: { offsets: [{ first_offset: 1, last_offset: 2 }] } });
  expect(await recordsOf(h)).toMatchObject(
    ["1", "2", "3"].map((id) => ({ value: event(id), headers: [["content-type", type]] })),
  );
  for (const wrong of ["{}", "[1]", "[]"])
    expect(
      await h.send("POST", "/topics/t/values", wrong, { "content-type": "application/cloudevents-batch+json" }),
    ).toMatchObject({ status: 422 });
});

test("oversized attributes and non-event headers are not returned as HTTP headers", async () => {
  const h = await serve();
  const headers = { ce_specversion: "1.0", ce_id: "1", ce_long: "x".repeat(9_000) };
  await h.send("POST", "/topics/t/records", [
    { value: 1, headers },
    { value: 1, headers: { ce_id: "1" } },
  ]);
  for (const offset of [0, 1]) {
    const read = await h.send("GET", `/topics/t/partitions/0/records/${offset}/value`);
    expect(Object.keys(read.headers).filter((name) => name.startsWith("ce-"))).toEqual([]);
  }
});
