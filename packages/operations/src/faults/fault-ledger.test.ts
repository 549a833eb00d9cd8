import { expectedProblem, FAULT_LIMITS, type FaultBody } from "@vitrine/api";
import { type FaultClaim, type FaultMatch, type FaultSync, matchFault, randomBelow, seededRandom } from "@vitrine/core";
import { expect, test, vi } from "vitest";
import { FaultLedger } from "./fault-ledger.ts";
import { NodeLink } from "./node-link.ts";

const FAILING = { request: "Produce", error: "NOT_ENOUGH_REPLICAS" };

const matchOf = (ruleId: number): FaultMatch => ({
  ruleId,
  request: "Produce",
  via: "kafka",
  broker: 1,
  clientId: "shop",
  topic: "orders",
  partitions: [0],
  group: null,
});

/** The id of the rule that takes each of a series of requests, or 0. */
function takers(rules: readonly Partial<FaultBody>[], requests: number): number[] {
  const ledger = new FaultLedger();
  const matches = rules.map((rule) => matchOf(ledger.add({ ...FAILING, ...rule }, 0).id));
  return Array.from({ length: requests }, () => ledger.decide(matches, 0)?.id ?? 0);
}

function rejectionOf(add: () => unknown): string {
  try {
    add();
  } catch (error) {
    const { detail, hint } = expectedProblem(error)!;
    return `${detail} ${hint ?? ""}`;
  }
  return "accepted";
}

test.each<[FaultBody, RegExp]>([
  [{ ...FAILING, request: "produce" }, /not a request that a rule can select did you mean Produce\?/],
  [{ ...FAILING, error: "NONE" }, /not a Kafka error; the choices are .*NOT_ENOUGH/],
  [{ ...FAILING, count_only: true }, /count_only excludes an error/],
  [{ request: "AlterConfigs", topic: "t", group: "g", delay_ms: 1 }, /either a topic or a group/],
  [{ ...FAILING, error: "NOT_ENOUGH_REPLICA" }, /did you mean NOT_ENOUGH_REPLICAS\?/],
  [{ request: "constructor", delay_ms: 1 }, /is not a request that a rule can select/],
  [{ request: "Fetch", group: "g", delay_ms: 1 }, /cannot be selected by group; select them by topic, partition/],
  [{ ...FAILING, partition: 0 }, /partition needs a topic/],
  [{ ...FAILING, via: "http", client_id: "shop" }, /via http can be selected only by topic/],
  [{ request: "EndTxn", via: "http", delay_ms: 1 }, /not sent via http; use kafka/],
  [{ request: "Produce", delay_ms: 0 }, /has no effect/],
  [{ ...FAILING, disconnect: "after" }, /either error or disconnect/],
  [{ ...FAILING, applied: true }, /use one of NOT_ENOUGH_REPLICAS_AFTER_APPEND, REQUEST_TIMED_OUT/],
  [{ ...FAILING, error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND", applied: false }, /was written/],
  [{ ...FAILING, seed: 3 }, /without share/],
])("FI2 %o is rejected", (body, reason) => {
  expect(rejectionOf(() => new FaultLedger().add(body, 0))).toMatch(reason);
});

test("FI2 a stored rule shows its defaults, and its limit to the Kafka protocol", () => {
  const body = { request: "Produce", topic: "orders", partition: 2, error: "NOT_ENOUGH_REPLICAS_AFTER_APPEND" };
  expect(new FaultLedger().add({ ...body, share: 0.07, times: 3, delay_ms: 1_500 }, 1_000)).toMatchObject({
    rule: { via: "kafka", applied: true, seed: 1 },
    expires_ms: 301_000,
    description:
      "Produce for orders-2 over the Kafka protocol: delay by 1500 ms and take effect but fail with " +
      "NOT_ENOUGH_REPLICAS_AFTER_APPEND, for 7% of requests, 3 times",
  });
});

test("FI10 FI11 rules take requests in turn, after those that they skip", () => {
  expect(takers([{ skip: 1, times: 2 }, { times: 2 }], 6)).toEqual([2, 1, 1, 2, 0, 0]);
});

test("FI10 a rule that only counts neither hides another rule nor is hidden by it", () => {
  const ledger = new FaultLedger();
  const faults = [{ count_only: true }, { ...FAILING, times: 1 }, { count_only: true }].map((one) =>
    ledger.add(one, 0),
  );
  const matches = faults.map(({ id }) => matchOf(id));
  expect([ledger.decide(matches, 0)?.id, ledger.decide(matches, 0)]).toEqual([2, null]);
  expect(faults.map(({ hits }) => hits)).toEqual([2, 1, 2]);
});

test("FI1 a rule without a type selects every request that has its selectors", () => {
  const ledger = new FaultLedger();
  for (const selectors of [{}, { topic: "t" }, { topic: "t", partition: 0 }])
    ledger.add({ ...selectors, delay_ms: 1 }, 0);
  const rulesOf = (request: string, fields = {}) =>
    ledger.activeRules().flatMap((rule) => matchFault(rule, { request, via: "kafka", ...fields })?.ruleId ?? []);
  expect([rulesOf("ApiVersions"), rulesOf("DescribeConfigs")]).toEqual([[1], [1]]);
  expect(rulesOf("CreateTopics", { topics: [{ name: "t", partitions: null }] })).toEqual([1, 2]);
  expect(rulesOf("Fetch", { topics: [{ name: "t", partitions: [0] }] })).toEqual([1, 2, 3]);
});

test("FI11 a seed determines which requests make up a share", () => {
  const taken = takers([{ share: 0.2, seed: 7 }], 5_000);
  expect(taken.filter(Boolean).length / taken.length).toBeCloseTo(0.2, 1);
  expect(takers([{ share: 0.2, seed: 7 }], 5_000)).toEqual(taken);
  expect(takers([{ share: 0.2, seed: 8 }], 5_000)).not.toEqual(taken);
});

test("FI11 FI12 an expired rule takes nothing, and rules and listed hits are bounded", () => {
  const ledger = new FaultLedger();
  const first = ledger.add(FAILING, 0);
  for (let timeMs = 0; timeMs < 150; timeMs++) ledger.decide([matchOf(first.id)], timeMs);
  ledger.expire(first.id);
  expect(ledger.decide([matchOf(first.id)], 150)).toBeNull();
  expect([first.state, first.hits, first.last_hits.length, first.last_hits[0]!.time_ms]).toEqual([
    "expired",
    150,
    100,
    50,
  ]);
  const ids = Array.from({ length: FAULT_LIMITS.activeRules }, () => ledger.add(FAILING, 0).id);
  expect(rejectionOf(() => ledger.add(FAILING, 0))).toContain("limit of 100 active fault rules");
  for (const id of ids) ledger.expire(id);
  expect(ledger.list().map(({ id }) => id)).toEqual(ids);
});

test("FI6 FI7 a link decides each claim once although polls are lost, and stops polling without rules", async () => {
  vi.useFakeTimers();
  const random = seededRandom(5);
  const ledger = new FaultLedger();
  const fault = ledger.add({ ...FAILING, times: 30 }, 0);
  const waiting = new Map<string, FaultClaim>();
  let [claims, applied, polls] = [0, 0, 0];
  const serve = ({ decisions, rules }: FaultSync) => {
    for (const { claimId, rule } of decisions) if (waiting.delete(claimId) && rule !== null) applied++;
    if (rules.length > 0) waiting.set(`${++claims}`, { id: `${claims}`, matches: [matchOf(fault.id)] });
    return [...waiting.values()];
  };
  const link: NodeLink = new NodeLink({
    ownerId: "gateway",
    ledger,
    isWanted: () => true,
    onPolled: () => link.update(),
    async send(poll) {
      polls++;
      const lost = ["request", "response", "nothing"][randomBelow(random, 3)];
      const response = lost === "request" ? [] : serve(poll);
      return lost === "nothing" ? response : "no-response";
    },
  });
  link.update();
  await vi.advanceTimersByTimeAsync(60_000);
  expect([fault.hits, applied, waiting.size]).toEqual([30, 30, 0]);
  const pollsAtEnd = polls;
  await vi.advanceTimersByTimeAsync(60_000);
  expect(polls).toBe(pollsAtEnd);
});
