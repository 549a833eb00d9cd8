import type { Caller } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import { serve } from "./harness.ts";

const curl = { "user-agent": "curl/8.5.0" };

test("actions that bypass the controller are audited with their caller and previous values", async () => {
  const h = await serve();
  await h.send("PUT", "/topics/orders", { partitions: 2 });
  await h.send("POST", "/topics/orders/records", { value: 1, partition: 1 });
  expect((await h.send("DELETE", "/topics/orders/records", undefined, curl)).json).toEqual({
    topic: "orders",
    log_start: { 0: 0, 1: 1 },
  });
  const page = { "user-agent": "Mozilla/5.0", "sec-fetch-site": "same-origin" };
  await h.send("POST", "/topics/orders/records", { value: 1, partition: 0 }, page);
  await h.send("DELETE", "/topics/orders/partitions/0/records?before=1", undefined, page);
  expect((await h.send("GET", "/actions")).json["data"]).toMatchObject([
    {
      action: "delete-records",
      via: "console",
      changes: [{ field: "log start of partition 0", before: "0", after: "1" }],
    },
    {
      action: "delete-records",
      principal: "User:ANONYMOUS",
      via: "http",
      address: "127.0.0.1",
      software: "curl/8.5.0",
      changes: [{ of: "topic", name: "orders", field: "log start of partition 1", before: "0", after: "1" }],
    },
  ]);
  const count = async (query: string) =>
    ((await h.send("GET", `/actions?${query}`)).json["data"] as unknown as object[]).length;
  expect([await count("by=CURL"), await count("name=orde"), await count("name=other"), await count("limit=1")]).toEqual(
    [1, 2, 0, 1],
  );
  expect(await count("action=delete-topics")).toBe(0);
  expect((await h.send("GET", "/actions?action=dance")).status).toBe(422);
});

test("requests to the controller carry the actor", async () => {
  const h = await serve();
  const actors: unknown[] = [];
  const call = h.engine.call.bind(h.engine);
  h.engine.call = (apiKey, body, options, caller?: Caller) => {
    if (options.to === "controller") actors.push(caller?.actor?.software);
    return call(apiKey, body, options);
  };
  await h.send("PUT", "/topics/a", undefined, curl);
  await h.send("PATCH", "/topics/a/config", { "retention.ms": "1" }, curl);
  await h.send("PATCH", "/topics/a", { partitions: 3 }, curl);
  await h.send("DELETE", "/topics/a", undefined, curl);
  expect(actors).toEqual(Array.from({ length: 4 }, () => "curl/8.5.0"));
});

test("the cluster's name and colour can be set and cleared", async () => {
  const h = await serve();
  expect((await h.send("PATCH", "/cluster", { name: " production ", colour: "red" })).json).toMatchObject({
    name: "production",
    colour: "red",
  });
  expect((await h.send("PATCH", "/cluster", { name: null })).json).toMatchObject({ name: null, colour: "red" });
  expect((await h.send("GET", "/cluster")).json).toMatchObject({ name: null, colour: "red" });
  for (const wrong of [{ colour: "mauve" }, { name: "" }, { nam: "x" }, {}])
    expect((await h.send("PATCH", "/cluster", wrong)).status).toBe(422);
});
