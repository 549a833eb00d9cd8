import { expect, test } from "vitest";
import type { ExpandedConnector } from "./connect-http.ts";
import { connectorRow, stateAfter } from "./connector-row.ts";
import { deadLetter } from "./read-dead-letters.ts";

const connector = (written: number, states: readonly string[]): ExpandedConnector =>
  ({
    info: { config: { "connector.class": "org.example.Files" } },
    status: {
      type: "sink",
      connector: { state: "RUNNING", worker_id: "a:1" },
      tasks: states.map((state, id) => ({
        id,
        state,
        worker_id: "a:1",
        ...(state === "FAILED" ? { trace: "disk full\n at x" } : {}),
      })),
    },
    progress: [{ task: 0, written, skipped: 1, lag: 4 }, { task: 1 }],
  }) as ExpandedConnector;

test("a connector shows its worst task state and its rate since the previous poll", () => {
  const before = { atMs: 1_000, written: new Map([["a", 100]]) };
  expect(connectorRow("a", connector(300, ["RUNNING", "FAILED"]), 3_000, before)).toMatchObject({
    state: "FAILED",
    running: 1,
    tasks: 2,
    rate: 100,
    lag: 4,
    skipped: 1,
    error: "disk full",
  });
  expect(connectorRow("b", connector(300, ["RUNNING", "RUNNING"]), 3_000, before)).toMatchObject({
    state: "RUNNING",
    rate: null,
  });
  expect(connectorRow("a", connector(5, ["RUNNING"]), 3_000, before).rate).toBe(0);
});

test("the state after an action is predicted for the connector and each task", () => {
  expect((["RUNNING", "PAUSED", "FAILED"] as const).map((state) => stateAfter("pause", state))).toEqual([
    "PAUSED",
    null,
    null,
  ]);
  expect(stateAfter("restart", "FAILED")).toBe("RUNNING");
  expect(stateAfter("restart", "PAUSED")).toBe("PAUSED");
});

test("a dead letter shows its error and origin", () => {
  const errorHeaders = [
    ["__connect.errors.topic", "orders"],
    ["__connect.errors.partition", "2"],
    ["__connect.errors.offset", "17"],
    ["__connect.errors.exception.message", 'no "[" here'],
  ];
  const read = JSON.stringify({ p: 0, o: 5, ts: 1, k: null, h: errorHeaders, v: btoa('{"a":1}') });
  expect(deadLetter("dead", read)).toEqual({
    topic: "dead",
    partition: 0,
    offset: 5,
    from: { topic: "orders", partition: "2", offset: "17" },
    reason: 'no "[" here',
    value: btoa('{"a":1}'),
  });
});
