/** A failing view, metric or response must not affect any other. */
import { coordinatedColumns, parseView } from "@vitrine/api";
import { ContainedErrors, invariant } from "@vitrine/core";
import { expect, test } from "vitest";
import { LiveCluster, ViewHub } from "@vitrine/monitoring/live-state";
import { serve } from "./harness.ts";
import { ViewEngine } from "@vitrine/monitoring/testing";

function contained() {
  const logger: [message: string, fields: Record<string, unknown>][] = [];
  const errors = new ContainedErrors({
    nowMs: () => 0,
    logger: (_level, message, fields) => void logger.push([message, fields]),
  });
  return { errors, logger };
}

function liveCluster() {
  const { errors, logger } = contained();
  const live = new LiveCluster({ engine: new ViewEngine(), version: "t", run: "r", nowMs: () => 1_000_000, errors });
  return { live, errors, logger };
}

const fail = (): never => {
  throw new TypeError("cannot read this");
};

test("B57 an invalid group does not hide the others", () => {
  const { live, errors, logger } = liveCluster();
  const report = (group: string, members: string) => {
    const fields = {
      group,
      coordinator_partition: 7,
      coordinator_epoch: 3,
      state: "Stable",
      state_since: null,
    } as const;
    const protocol = { type: "classic", protocol_type: "consumer", protocol: "range", generation: 4 };
    live.groups.take(1, "coordinated", coordinatedColumns.row({ ...fields, ...protocol, members, last_topics: [] }));
  };
  report("broken", '[{"member_id":"m","client_id":"c","assigned":null}]');
  report("whole", "[]");
  live.second();
  expect(live.tables.snapshot("groups").map(([id]) => id)).toEqual(["whole"]);
  expect(errors.counts.get("view")).toBeGreaterThan(0);
  expect(logger[0]![0]).toContain("group broken: TypeError");
});

test("B57 a failing view ends only its own subscription, with an error", () => {
  const { live, errors } = liveCluster();
  const hub = new ViewHub(live, { errors, nowMs: () => 1_000_000 });
  const watch = (write: () => void) => {
    const seen = { frames: 0, errors: [] as unknown[] };
    const sink = {
      write: () => {
        write();
        seen.frames += 1;
      },
      blocked: () => false,
      failed: (error: unknown) => void seen.errors.push(error),
    };
    hub.subscribe({ view: parseView("cluster")!, hz: 4, sink }).begin();
    return seen;
  };
  const broken = watch(fail);
  const whole = watch(() => {});
  expect(broken.errors).toEqual([expect.any(TypeError)]);
  expect(whole).toEqual({ frames: 1, errors: [] });
  expect(hub.size).toBe(1);
  hub.close();
});

test("B57 a failing gauge is NaN, and the others are unaffected", async () => {
  const { errors } = contained();
  const h = await serve({ errors, brokerMetrics: fail });
  h.engine.create("orders");
  h.engine.brokers = fail;
  const page = (await h.send("GET", "/metrics")).text;
  expect(page).toMatch(/^vitrine_brokers_active NaN$/im);
  expect(page).toMatch(/^vitrine_topics 1$/m);
  expect(page).toMatch(/^vitrine_broker_up 0$/m);
  expect(page).toMatch(/^vitrine_contained_errors_total\{lost="metric"\} 4$/m);
});

test("B57 an unexpected error, even a broken invariant, is a 500 that is logged with the request id", async () => {
  const { errors, logger } = contained();
  const h = await serve({ errors });
  h.engine.topics = () => invariant(false, "no such thing") ?? [];
  const { status, json } = await h.send("GET", "/topics");
  expect(status).toBe(500);
  expect(logger).toMatchObject([
    ["unexpected error in the response to GET /topics: InvariantViolation: no such thing", {}],
  ]);
  expect(json["instance"]).toBe(`/v1/requests/${logger[0]![1]["request"] as string}`);
  expect((await h.send("GET", "/")).status).toBe(200);
});

test("B57 a stream that fails after starting is aborted instead of hanging", async () => {
  const { errors, logger } = contained();
  const h = await serve({ errors });
  h.engine.create("orders");
  const call = h.engine.call.bind(h.engine);
  h.engine.call = (apiKey, body, options) => (apiKey === 1 ? fail() : call(apiKey, body, options));
  await h.send("POST", "/topics/orders/values", "alice");
  const streamed = { "content-type": "application/x-ndjson" };
  await expect(h.send("GET", "/topics/orders/search?filter=alice", undefined, streamed)).rejects.toThrow("terminated");
  expect(logger).toMatchObject([
    ["unexpected error in the stream of /topics/:topic/search: TypeError: cannot read this", {}],
  ]);
});
