import { expect, test } from "vitest";
import { outcomeOf, scriptNetwork, tick, URL_A } from "../test/scripted-network.ts";
import { type Cluster, connect, feedStore, latestStore } from "./browser.ts";
import { openQueue, worker } from "./queues.ts";

scriptNetwork();

const ignore = () => {};
const url = URL_A;
const subscribe = (client: Cluster, options: object) =>
  new Promise((_resolve, reject) =>
    client.subscribe("a", ignore, {
      onError: (problem) => reject(Object.assign(new Error(), { problem })),
      ...options,
    }),
  );

test.each<[string, (client: Cluster, options: object) => unknown]>([
  ["connect", (_client, options) => connect(url, { faults: false, ...options })],
  ["subscribe", subscribe],
  ["history", (client, options) => client.history("a", { limit: 1, ...options })],
  ["latest", (client, options) => client.latest("a", { valueFormat: "schema", ...options })],
  ["produce", (client, options) => client.produce(...(["a", { value: 1 }, options] as unknown as ["a", []]))],
  ["joinGroup", (client, options) => client.joinGroup("g", "a", ignore, { member: "m", ...options })],
  ["watchTable", (client, options) => client.watchTable("t", ignore, { onError: ignore, ...options })],
  ["feedStore", (client, options) => feedStore(client, "a", { keep: 1, ...options }).subscribe(ignore)],
  ["latestStore", (client, options) => latestStore(client, "a", { copy: true, ...options }).subscribe(ignore)],
  ["worker", (_client, options) => worker("q", ignore, { url, ...options })],
  ["stop", (_client, options) => worker("q", ignore, { url }).stop(options)],
  ["openQueue", (_client, options) => openQueue("q", { url, ...options })],
  ["receive", (_client, options) => openQueue("q", { url }).receive({ max: 1, ...options })],
])("%s() rejects an unknown option, unless it is undefined (PC17)", async (name, call) => {
  const outcomeWith = (options: object) => outcomeOf(Promise.try(call, connect(url), options));
  const [unknown, unset] = [outcomeWith({ toString: 1 }), outcomeWith({ unset: undefined })];
  await tick();
  const detail = expect.stringContaining(`${name}() has no option toString; it takes`) as unknown;
  expect([unknown.error, unset.error]).toMatchObject([{ status: 422, detail }, undefined]);
});

test.each([
  [{ form: "earliest" }, "did you mean from?"],
  [{ ongap: ignore }, "did you mean onGap?"],
  [{ valueFormat: "avro" }, 'use "auto" or "schema"'],
])("the error for %j has the fix (PC17)", async (options, fix) => {
  await expect(subscribe(connect(url), options)).rejects.toMatchObject({
    problem: { detail: expect.stringContaining(fix) },
  });
});
