/** PB10 against Kafka's definitions of offline, under-min-ISR and under-replicated, one replica at a time. */
import { partitionKey } from "@vitrine/core";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { BrokerFacts, NodeFacts } from "./broker-facts.ts";
import { replicaFindings } from "./replica-rules.ts";

const IDS = [1, 2, 3, 4];
const partition = fc
  .record({
    replicas: fc.shuffledSubarray(IDS, { minLength: 2 }),
    inSync: fc.integer({ min: 1, max: 4 }),
    isMoving: fc.boolean(),
  })
  .map(({ replicas, inSync, isMoving }) => ({
    replicas,
    isr: replicas.slice(0, inSync),
    leader: replicas[0]!,
    added: isMoving && inSync < replicas.length ? replicas.slice(-1) : [],
  }));
const topic = fc.record({
  minInsyncReplicas: fc.integer({ min: 1, max: 3 }),
  drawn: fc.array(partition, { minLength: 1, maxLength: 4 }),
});
const NO_FACTS = { damage: new Map(), compactionHolds: [], setAside: new Set() };

test("each finding counts its own partitions, and names the brokers to restore", async () => {
  await fc.assert(
    fc.property(fc.tuple(topic, topic), fc.subarray(IDS, { maxLength: 2 }), (topics, down) => {
      const degraded = topics.map(({ minInsyncReplicas, drawn }, at) => ({
        name: `t${at}`,
        minInsyncReplicas,
        partitions: drawn.map((one, index) => ({ ...one, partition: index })),
      }));
      const all = degraded.flatMap((one) => one.partitions.map((at) => ({ ...at, ...one })));
      const facts = {
        ...NO_FACTS,
        nodes: IDS.map((id) => ({ id, state: down.includes(id) ? "down" : "online" }) as NodeFacts),
        degraded,
        adding: new Map(all.map((at) => [partitionKey(at.name, at.partition), at.added])),
      } as unknown as BrokerFacts;

      const expected = new Set<string>();
      for (const { name } of degraded) {
        const own = all.filter((at) => at.name === name);
        const offline = own.filter(({ leader }) => down.includes(leader));
        const below = own.filter(
          (at) =>
            !offline.includes(at) &&
            at.isr.length < at.minInsyncReplicas &&
            at.isr.length < at.replicas.length - at.added.length,
        );
        const holders = IDS.filter((id) => offline.some(({ replicas }) => replicas.includes(id)));
        const behind = IDS.filter((id) =>
          below.some(({ replicas, isr }) => replicas.includes(id) && !isr.includes(id)),
        );
        if (offline.length > 0) expected.add(`partitions-offline ${name}: ${offline.length} on ${holders.join(", ")}`);
        if (below.length > 0) expected.add(`below-min-isr ${name}: ${below.length} on ${behind.join(", ")}`);
        for (const id of IDS) {
          const late = own.filter((at) => at.replicas.includes(id) && !at.isr.includes(id) && !at.added.includes(id));
          if (late.length > 0) expected.add(`broker ${id}: ${name} has ${late.length}`);
        }
      }
      const found = [...replicaFindings(facts)].flatMap(({ kind, resource: { name }, title, evidence, nextStep }) =>
        kind === "under-replicated"
          ? evidence.map((line) => `broker ${name}: ${(line as { text: string }).text.split(" under-")[0]}`)
          : `${kind} ${name}: ${/has (\d+)/.exec(title)![1]} on ${/brokers? (.*)\./.exec(nextStep as string)![1]}`,
      );
      expect(found.toSorted()).toEqual([...expected].toSorted());
    }),
    { numRuns: 60 },
  );
});
