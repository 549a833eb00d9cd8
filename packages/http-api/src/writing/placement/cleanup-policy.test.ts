import { randomBelow, seededRandom } from "@vitrine/core";
import type { TopicInfo } from "@vitrine/kafka-client/engine";
import type { DescribeConfigsRequest } from "@vitrine/protocol/types";
import { expect, test, vi } from "vitest";
import { CleanupPolicy } from "./cleanup-policy.ts";
import { fakeEngine } from "../../../../kafka-client/test/fake-engine.ts";

const POLICIES = ["delete", "compact", "compact,delete", "delete,compact"];
const TIMESTAMP_TYPES = ["CreateTime", "LogAppendTime"];

test("a topic's override wins over the broker's default, which is cached for 10 s", async () => {
  const random = seededRandom(1);
  const pick = <Item>(items: readonly Item[]) => items[randomBelow(random, items.length)]!;
  /** Each of the two settings is absent in a third of the results. */
  const someSettings = (prefix: string) =>
    new Map(
      Object.entries({ "cleanup.policy": POLICIES, "message.timestamp.type": TIMESTAMP_TYPES })
        .filter(() => randomBelow(random, 3) > 0)
        .map(([name, values]) => [prefix + name, pick(values)]),
    );
  /** Null while the broker does not respond. */
  let broker: Map<string, string> | null = null;
  const call = async (_apiKey: number, { resources }: DescribeConfigsRequest) => {
    if (broker === null) return { ok: false, reason: "timeout" };
    const requested = [...broker].filter(([name]) => resources[0]!.configurationKeys!.includes(name));
    const configs = requested.map(([name, value]) => ({ name, value, synonyms: [] }));
    return { ok: true, body: { results: [{ configs }] } };
  };
  const policy = new CleanupPolicy(fakeEngine({ selfId: 4, call }));
  let nowMs = 70_000;
  using _clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  let cached = { settings: new Map<string, string>(), untilMs: 0 };

  for (let step = 0; step < 300; step++) {
    nowMs += pick([0, 1, 4_999, 5_000, 10_000]);
    broker = randomBelow(random, 8) === 0 ? null : someSettings("log.");
    const config = someSettings("");
    if (config.size < 2 && nowMs >= cached.untilMs) cached = { settings: new Map(broker), untilMs: nowMs + 10_000 };
    const effective = (name: string) => config.get(name) ?? cached.settings.get(`log.${name}`);
    const topic = { config } as unknown as TopicInfo;
    expect([await policy.isCompacted(topic), await policy.usesLogAppendTime(topic)], `step ${step}`).toEqual([
      (effective("cleanup.policy") ?? "delete") !== "delete",
      effective("message.timestamp.type") === "LogAppendTime",
    ]);
  }
});
