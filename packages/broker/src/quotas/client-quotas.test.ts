import { quotaKey, type ClientQuota, type QuotaEntityType } from "@vitrine/metadata";
import { expect, test } from "vitest";
import { ClientLimits } from "./client-limits.ts";
import { ClientQuotas } from "./client-quotas.ts";

const windows = { count: 11, lengthMs: 1_000 };
const client = (clientId: string) => ({ user: "alice", clientId });
type Parts = { user?: string | null; clientId?: string | null };

type Given = readonly [parts: Parts, values: Readonly<Record<string, number>>];

function quotas(...given: readonly Given[]) {
  const all = new Map<string, ClientQuota>();
  for (const [{ user, clientId }, values] of given) {
    const entity = new Map<QuotaEntityType, string | null>();
    if (user !== undefined) entity.set("user", user);
    if (clientId !== undefined) entity.set("client-id", clientId);
    all.set(quotaKey(entity), { entity, values: new Map(Object.entries(values)) });
  }
  return all;
}

function counting(...given: readonly Given[]): ClientQuotas {
  const counted = new ClientQuotas({ windows, mutationWindows: windows });
  counted.update(quotas(...given));
  return counted;
}

test("Q3 the most specific quota applies, in Kafka's order", () => {
  const levels: Parts[] = [
    { user: "alice", clientId: "c" },
    { user: "alice", clientId: null },
    { user: "alice" },
    { user: null, clientId: "c" },
    { user: null, clientId: null },
    { user: null },
    { clientId: "c" },
    { clientId: null },
  ];
  for (let first = 0; first < levels.length; first++) {
    const present = levels
      .slice(first)
      .map((parts, at): [Parts, Record<string, number>] => [parts, { producer_byte_rate: first + at + 1 }]);
    expect(new ClientLimits(quotas(...present)).of("producer_byte_rate", client("c"))?.bound).toBe(first + 1);
  }
  expect(new ClientLimits(quotas()).of("producer_byte_rate", client("c"))).toBeNull();
});

test("Q3 each quota type is resolved independently", () => {
  const limits = new ClientLimits(
    quotas(
      [{ user: "alice", clientId: "c" }, { consumer_byte_rate: 1 }],
      [{ clientId: null }, { producer_byte_rate: 2 }],
    ),
  );
  expect(limits.of("producer_byte_rate", client("c"))?.bound).toBe(2);
});

test("Q3 clients share a user quota, but a default client quota applies to each separately", () => {
  const isUserQuota = counting([{ user: null }, { producer_byte_rate: 1_000 }]);
  expect(isUserQuota.record("producer_byte_rate", client("a"), 10_000, 0)).toBe(0);
  expect(isUserQuota.record("producer_byte_rate", client("b"), 1_000, 0)).toBe(1_000);
  const ofClients = counting([{ clientId: null }, { producer_byte_rate: 1_000 }]);
  expect(ofClients.record("producer_byte_rate", client("a"), 10_000, 0)).toBe(0);
  expect(ofClients.record("producer_byte_rate", client("b"), 1_000, 0)).toBe(0);
});

test("Q18 a user quota counts as shared, and a client quota does not", () => {
  expect(counting([{ user: null }, { consumer_byte_rate: 1 }]).isShared(client("c"))).toBe(true);
  expect(counting([{ user: null, clientId: null }, { consumer_byte_rate: 1 }]).isShared(client("c"))).toBe(false);
  expect(counting([{ clientId: "c" }, { request_percentage: 1 }]).isShared(client("c"))).toBe(false);
});

test("Q4 request time throttles for one window at most", () => {
  const counted = counting([{ clientId: "c" }, { request_percentage: 1 }]);
  // Two seconds of work count as 200 percent.
  expect(counted.record("request_percentage", client("c"), 200, 0)).toBe(1_000);
});

test("Q5 the least recently active client is evicted at the limit", () => {
  const counted = counting([{ clientId: null }, { producer_byte_rate: 1_000 }]);
  expect(counted.record("producer_byte_rate", client("first"), 20_000, 0)).toBe(10_000);
  for (let n = 0; n < 10_000; n++) counted.record("producer_byte_rate", client(`client-${n}`), 1, 0);
  expect(counted.record("producer_byte_rate", client("first"), 1, 0)).toBe(0);
});

test("Q8 a client without recent usage can fetch a batch that exceeds its entire quota", () => {
  const counted = counting([{ clientId: "c" }, { consumer_byte_rate: 100 }]);
  expect(counted.maxFetchBytes(client("c"))).toBe(1_000);
  expect(counted.consume(client("c"), 50_000, 0)).toBe(0);
  expect(counted.consume(client("c"), 50_000, 1_000)).toBeGreaterThan(0);
  // The throttled response was not charged, so no usage remains after the windows.
  expect(counted.consume(client("c"), 50_000, 12_001)).toBe(0);
  expect(counting().consume(client("c"), 50_000, 0)).toBe(0);
});

test("Q6 one large mutation is admitted, and a strict client is then rejected until the bucket refills", () => {
  const counted = counting([{ user: null }, { controller_mutation_rate: 2 }]);
  const at = (nowMs: number, strict = true) => counted.mutationBudget(client("c"), strict, nowMs)!;
  // The bucket holds 22 tokens: 11 s at two per second.
  const first = at(0);
  expect([first.spend(30), first.throttleTimeMs()]).toEqual([true, 0]);
  const second = at(0);
  expect([second.spend(1), second.spend(1), second.throttleTimeMs()]).toEqual([false, false, 4_000]);
  const older = at(0, false);
  expect([older.spend(2), older.throttleTimeMs()]).toEqual([true, 5_000]);
  const later = at(5_000);
  expect([later.spend(1), later.throttleTimeMs()]).toEqual([true, 0]);
});

test("a raised quota applies immediately, including to earlier usage", () => {
  const counted = counting([{ clientId: "c" }, { producer_byte_rate: 1_000 }]);
  expect(counted.record("producer_byte_rate", client("c"), 20_000, 0)).toBe(10_000);
  counted.update(quotas([{ clientId: "c" }, { producer_byte_rate: 4_000 }]));
  expect(counted.record("producer_byte_rate", client("c"), 0, 0)).toBe(0);
  counted.update(quotas());
  expect(counted.isActive).toBe(false);
});
