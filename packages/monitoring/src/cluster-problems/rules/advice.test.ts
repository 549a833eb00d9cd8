import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describeHostFault, type Disruption, shellWord, ZERO_UUID } from "@vitrine/core";
import type { DiscardInfo, LossInfo, PartitionInfo } from "@vitrine/kafka-client/engine";
import { expect, test } from "vitest";
import type { BrokerFacts, NodeFacts } from "./broker-facts.ts";
import { brokerFindings } from "./broker-rules.ts";
import { discardFindings } from "./discard-rules.ts";
import { drainFindings } from "./drain-rules.ts";
import { faultFindings } from "./fault-findings.ts";
import type { Finding } from "./finding.ts";
import { lossFindings } from "./loss-rules.ts";
import { MoveRules } from "./move-rules.ts";
import { ProblemTracker } from "./problem-tracker.ts";

/** `recover`, `bundle` and `restart` act on the files of the host that the text names, so they take no address. */
const CLUSTER_COMMAND = /\bvitrine (?!recover\b|bundle\b|restart\b)/g;

const SOURCES = globSync(join(import.meta.dirname, "../**/*.ts"))
  .filter((file) => !/(?:\.test|advice)\.ts$/.test(file))
  .map((file) => ({ file, code: readFileSync(file, "utf8").replaceAll(/\/\*[^]*?\*\/|^\s*\/\/.*/gm, "") }));

function listed(findings: Iterable<Finding>) {
  const [tracker, all] = [new ProblemTracker(), [...findings]];
  for (const nowMs of [0, 600_000]) tracker.update(all, nowMs);
  return tracker.list(undefined).problems.flatMap((problem) => [problem, ...problem.symptoms]);
}

function losses(state: LossInfo["state"], group: string, partitions = 1) {
  const loss = { cause: "sole-replica", brokerId: 1, fromOffset: 2, toOffset: null, timeMs: 1, state } as const;
  const all = Array.from({ length: partitions }, (_, partition) => ({ ...loss, partition }));
  const commits = new Map([["a", new Map(all.map(({ partition }) => [partition, { offset: 9 }]))]]);
  const topics = ["a", "b"].map((topic) => ({ topicId: ZERO_UUID, topic, losses: all }));
  return lossFindings(topics, [{ id: group, commits }], 1);
}

/** Reaches every use of `command()`. */
function* findingsWithCommands(): Generator<Finding> {
  const node: Partial<NodeFacts> = { id: 3, roles: ["broker"], state: "online", disk_free: 1, isDrained: true };
  const nodes = [{ ...node, certificate_expiry: null } as NodeFacts];
  const damage = { partition: 4, broker: 3, state: "no-copy" as const, offsets: 3, ranges: [], unavailable: [] };
  const facts: BrokerFacts = {
    nodes,
    hasQuorum: false,
    isStarting: false,
    degraded: [],
    adding: new Map(),
    damage: new Map([["a", [damage]]]),
    compactionHolds: [],
    setAside: new Set(),
    gatewayCertificateExpiryMs: null,
    gatewayRejectedCertificate: true,
  };
  yield* brokerFindings(facts, 0);
  yield* new MoveRules().findings([{ node: 3, lag: 1 }], 0, nodes);
  const brokers = [1, 2, 3].map((id) => ({ id, fenced: false, ...(id === 3 && { cordoned: true as const }) }));
  const partitions = [{ replicas: [1, 3], intendedReplication: 3 } as Partial<PartitionInfo> as PartitionInfo];
  yield* drainFindings(brokers, [{ name: "a", partitions }], []);
  const rules = [1, 12].map((id): Disruption => ({ ownerId: "", id, kind: "outage", text: "all requests" }));
  yield* faultFindings(rules, rules);
  yield* losses("offline", "it's");
  const discard = { brokerId: 1, cause: "restart", fromOffset: 0, toOffset: 1, acknowledged: 1, timeMs: 1 };
  const discards = Array.from({ length: 20 }, (_, partition) => ({ ...discard, partition }) as DiscardInfo);
  yield* discardFindings(
    ["a", "b"].map((topic) => ({ topicId: ZERO_UUID, topic, discards })),
    1,
  );
}

test("PB113: no rule writes a command as plain text", () => {
  expect(SOURCES.map(({ file }) => file)).toContain(join(import.meta.dirname, "group-rules.ts"));
  // Some next steps are the remedies of host faults.
  const all = [...SOURCES, { file: "describeHostFault", code: String(describeHostFault) }];
  const plain = all.filter(({ code }) => code.match(CLUSTER_COMMAND)).map(({ file }) => file);
  expect(plain, "write it with command() of advice.ts").toEqual([]);
});

test("PB113: the commands of the rules' problems are exactly those in their texts", () => {
  const problems = listed(findingsWithCommands());
  for (const { title, evidence, next_step, commands } of problems) {
    expect(title).not.toMatch(CLUSTER_COMMAND);
    for (const [at, text] of [...evidence.entries(), [undefined, next_step] as const]) {
      const own = commands!.filter((command) => command.evidence === at);
      const starts = Array.from(text.matchAll(CLUSTER_COMMAND), ({ index }) => index);
      expect(
        own.map(({ start }) => start),
        text,
      ).toEqual(starts);
      for (const { args, start } of own) {
        expect(text.startsWith(`vitrine ${args}`, start), text).toBe(true);
        expect(text.slice(start + `vitrine ${args}`.length), "no option follows it").not.toMatch(/^ -/);
      }
    }
  }
  const nameOf = (args: string) => /^[a-z]+ [a-z-]+/.exec(args)![0];
  const written = SOURCES.flatMap(({ code }) => [...code.matchAll(/\bcommand\(\s*["`](.*)/g)].map((at) => at[1]!));
  const seen = problems.flatMap(({ commands }) => commands!.map(({ args }) => args));
  expect(new Set(seen.map(nameOf)), "add the rule to findingsWithCommands").toEqual(new Set(written.map(nameOf)));
});

test("PB113: a name that reads like a command stays text", () => {
  const group = "vitrine brokers remove 1";
  const [{ evidence, commands }] = listed(losses("possible", group)) as [ReturnType<typeof listed>[number]];
  const args = `groups reset ${shellWord(group)} --topic a:0 --to 2`;
  expect(commands).toEqual([{ args, evidence: 0, start: evidence[0]!.indexOf(`vitrine ${args}`) }]);
});

test("PB113: a command that its line of evidence cuts off is complete", () => {
  const [problem] = listed(losses("possible", "g", 200));
  expect(problem!.evidence).toEqual([expect.stringMatching(/…$/)]);
  expect(problem!.commands).toMatchObject([{ args: expect.stringMatching(/,199 --to 2$/) }]);
});
