import { errorCategory, ErrorCounts, type ErrorName } from "@vitrine/core";
import { expect, test } from "vitest";
import { ErrorRules } from "./error-rules.ts";
import { withStallCauses } from "./group-finding.ts";

/** Returns the error in each of the first `seconds`, and evaluates the rule for three minutes. */
function play(
  error: ErrorName,
  seconds: number,
  { outageSeconds = 0, aheadMs = 0, clientOf = (_second: number): string => "till" } = {},
) {
  const [counts, rules] = [new ErrorCounts(), new ErrorRules()];
  const returned = {
    principal: "",
    host: "10.0.0.1",
    request: "Produce",
    error,
    resource_type: "topic",
    resource: "orders",
    message: "",
    category: errorCategory(error, false),
  } as const;
  const findings = Array.from({ length: 180 }, (_, second) => {
    const nowMs = second * 1_000;
    if (second < seconds) counts.add({ ...returned, client_id: clientOf(second) }, nowMs + aheadMs);
    const rows = counts
      .report(nowMs + aheadMs)
      .filter(({ repeats }) => repeats > 0)
      .map((count) => ({ ...count, id: "1/kafka/0/topic/orders", broker: 1, via: "kafka" as const }));
    return [...rules.findings(rows, { nodes: [], hasQuorum: second >= outageSeconds }, nowMs)][0];
  });
  const first = findings.find(Boolean);
  return first && { ...first, from: findings.indexOf(first), to: findings.findLastIndex(Boolean) };
}

const newIds = { clientOf: (second: number) => `till-${second}` };

test("PB29: a failure is reported from 10 s until a minute after the last, also without advice of its own", () => {
  expect(play("POLICY_VIOLATION", 21)).toMatchObject({ kind: "records-rejected", from: 10, to: 79 });
  expect(play("POLICY_VIOLATION", 21, newIds)).toMatchObject({ from: 10 });
  expect(play("POLICY_VIOLATION", 9)).toBeUndefined();
  expect(play("CONCURRENT_TRANSACTIONS", 180)).toBeUndefined();
});

test("PB62: a transient error is reported only if one client keeps getting it without an outage", () => {
  expect(play("NOT_LEADER_OR_FOLLOWER", 100, { outageSeconds: 90 })).toBeUndefined();
  expect(play("NOT_LEADER_OR_FOLLOWER", 180, { outageSeconds: 91 })).toMatchObject({ from: 120 });
  expect(play("NOT_LEADER_OR_FOLLOWER", 180, newIds)).toBeUndefined();
});

test("PB30: a missing topic is reported after a minute", () => {
  expect(play("UNKNOWN_TOPIC_OR_PARTITION", 180)).toMatchObject({ kind: "topic-missing", from: 60 });
});

test("PB3: the problem needs its resource, and the client's name needs the cluster", () => {
  const { audience, evidence, title } = play("INVALID_RECORD", 20)!;
  const viewerOf = (topic: string) => ({
    canSee: (_type: string, name: string) => name === topic,
    seesCluster: false,
    seesClusterConfig: false,
  });
  expect([audience(viewerOf("orders")), audience(viewerOf("stock"))]).toEqual([true, false]);
  expect(JSON.stringify(evidence)).toContain("till");
  const shown = evidence.filter((line) => typeof line === "string" || line.audience!(viewerOf("orders")));
  expect(JSON.stringify([title, shown])).not.toContain("till");
});

test("PB29: the errors of a removed member are a symptom of its group's stall", () => {
  const base = { ...play("POLICY_VIOLATION", 21)!, resource: { type: "group", name: "g" } } as const;
  const progress = { group: "g", status: "stalled", topic: "orders", partitions: [0] } as const;
  const stall = { ...base, kind: "group-stalled", part: "orders", progress } as const;
  const causesOf = (error: string) =>
    withStallCauses({ ...base, kind: "requests-rejected", part: `transient/${error}/group/g` }, [stall]).causes;
  expect(["UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID"].map(causesOf)).toEqual([["group-stalled/group/orders/g"], []]);
});

test("rejected origins form one problem at once, with the latest first (PB29)", () => {
  const counts = new ErrorCounts();
  const base = {
    principal: "",
    host: "",
    request: "GET /",
    message: "",
    category: "failure",
    resource_type: "cluster",
    resource: "",
  } as const;
  for (const [second, id] of ["http://a.test", "Mozilla/5.0", "http://b.test"].entries())
    counts.add({ ...base, error: "foreign-origin", client_id: id }, second * 1_000);
  counts.add({ ...base, error: "denied", client_id: "http://c.test" }, 0);
  const rows = counts
    .report(3_000)
    .map((count) => ({ ...count, id: "1/http/0/cluster/", broker: 1, via: "http" as const }));
  expect([...new ErrorRules().findings(rows, { nodes: [], hasQuorum: true }, 3_000)]).toMatchObject([
    {
      evidence: ["http://b.test", "http://a.test"].map((one) => `Pages from ${one} need --allow-origin ${one}`),
    },
  ]);
});

test("PB112: errors from a clock that is ahead are dated by this one", () => {
  expect(play("POLICY_VIOLATION", 21, { aheadMs: 9e9 })).toMatchObject({ sinceMs: 0, from: 10, to: 79 });
});
