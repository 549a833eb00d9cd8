/** Retries with an `Idempotency-Key` after their topic has gained partitions, on a real broker. */
import { ApiKey } from "@vitrine/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { conditionalTopic, hashed, interceptNext } from "./conditional-site.ts";
import { startSite } from "./page-site.ts";
import { range } from "./write-fixtures.ts";

const site = await startSite();
const KEYED = range(12).map((value) => ({ key: `k${value}`, value }));
const POLICIES = ["delete", "compact"];
const withKey = (key: string) => ({ "idempotency-key": key });
const placesOf = (offsets: readonly object[] = []) => offsets.map((one) => ({ ...one, timestamp: null }));

async function growingTopic(partitions: number, config?: object) {
  const t = await conditionalTopic(site, partitions, config);
  const grow = async (count: number) => {
    await t.addPartitions(count);
    await vi.waitUntil(() => site.engine.topic(t.name)!.partitions.length === count);
  };
  return { ...t, grow };
}

test.each(POLICIES)("IK1 a retry returns the first offsets (cleanup.policy=%s)", async (policy) => {
  const t = await growingTopic(1, { "cleanup.policy": policy });
  const bodies =
    policy === "compact" ? [KEYED] : [KEYED, [{ value: "no key" }], [...KEYED, { partition: 0, value: 1 }]];
  const sent: { key: string; body: object[]; offsets: object[] }[] = [];
  for (const count of [2, 3, 7]) {
    for (const [at, body] of bodies.entries()) {
      const key = `${count} ${at}`;
      sent.push({ key, body, offsets: placesOf((await t.send(body, withKey(key))).offsets) });
    }
    await t.grow(count);
    for (const { key, body, offsets } of sent)
      expect(await t.send(body, withKey(key)), key).toMatchObject({ status: 200, duplicate: true, offsets });
  }
  expect(await t.records()).toHaveLength(sent.flatMap(({ body }) => body).length);
});

test.each(POLICIES)("IK1 a retry completes a partly stored request (cleanup.policy=%s)", async (policy) => {
  const t = await growingTopic(2, { "cleanup.policy": policy });
  // The batch of one partition, as if that of the other had failed.
  await t.send(
    KEYED.filter(({ key }) => hashed(key, 2) === 1),
    withKey("partly"),
  );
  await t.grow(5);
  const storedAt = async () => (await t.records()).map(({ key, partition }) => `${key} ${partition}`).toSorted();
  const hashedAt = (...counts: number[]) =>
    counts.flatMap((count) => KEYED.map(({ key }) => `${key} ${hashed(key, count)}`)).toSorted();
  await t.send(KEYED, withKey("partly"));
  expect(await storedAt()).toEqual(hashedAt(2));
  await t.send(KEYED, withKey("new"));
  expect(await storedAt()).toEqual(hashedAt(2, policy === "compact" ? 2 : 5));
});

test("IK2 a reused key writes nothing, and neither does a request whose lookup fails", async () => {
  const t = await growingTopic(1);
  await t.send(KEYED, withKey("a"));
  await t.grow(5);
  expect((await t.send(KEYED.slice(1), withKey("a"))).type).toBe("/problems/idempotency-key-reused");
  const lost = async () => ({ ok: false, reason: "disconnected" });
  interceptNext(site, "DescribeProducers", lost);
  expect(await t.send(KEYED, withKey("a"))).toMatchObject({ duplicate: true });
  const call = site.engine.call.bind(site.engine);
  const spy = vi
    .spyOn(site.engine, "call")
    .mockImplementation((...request) => (request[0] === ApiKey.DescribeProducers ? lost() : call(...request)) as never);
  onTestFinished(() => spy.mockRestore());
  expect(await t.send(KEYED, withKey("a"), "records?timeout=50ms")).toMatchObject({
    status: 503,
    side_effects: "none",
  });
  expect(await t.records()).toHaveLength(KEYED.length);
});

test("IK1 only a request that may repeat one from before the growth is looked up", async () => {
  const t = await growingTopic(2);
  const spy = vi.spyOn(site.engine, "call");
  onTestFinished(() => void vi.restoreAllMocks());
  const lookups = () => spy.mock.calls.filter(([api]) => api === ApiKey.DescribeProducers).length;
  await t.send(KEYED, withKey("before"));
  await t.grow(3);
  await t.send(KEYED);
  await t.send({ partition: 2, value: 1 }, withKey("placed"));
  expect(lookups()).toBe(0);
  await t.send(KEYED, withKey("after"));
  expect(lookups()).toBe(1);
  const now = Date.now.bind(Date);
  vi.spyOn(Date, "now").mockImplementation(() => now() + 86_400_000);
  await t.send(KEYED, withKey("next day"));
  expect(lookups()).toBe(1);
});
