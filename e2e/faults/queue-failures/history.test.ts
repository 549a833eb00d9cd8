import { expect, test } from "vitest";
import { QueueHistory } from "./history.ts";

test("lost, redelivered and unwritten jobs are reported, but not unknown outcomes or concurrent deliveries", () => {
  const history = new QueueHistory();
  history.add({ event: "delivered", jobs: ["again"], requestedAtMs: 12 });
  history.add({ event: "accepting", jobs: ["again", "concurrent", "unknown", "denied"] });
  history.add({ event: "confirmed", jobs: ["again", "concurrent"], atMs: 10 });
  history.add({ event: "denied", jobs: ["denied"] });
  history.add({ event: "delivered", jobs: ["again", "concurrent", "unwritten"], requestedAtMs: 10 });
  const written = new Set(["again", "concurrent", "unknown", "denied", "dead", "skipped"]);
  expect(history.problems(written, new Set(["dead"]))).toEqual([
    'job "denied" was neither accepted nor dead-lettered',
    'job "skipped" was neither accepted nor dead-lettered',
    'job "again" was delivered to a request sent 2 ms after its accept',
    'job "unwritten" was delivered, but is not in the topic',
  ]);
});
