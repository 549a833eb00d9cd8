/** Recorded discards as events and problems, for different viewers, and their dismissal. */
import { describeEvent, type LiveEvent, type ProblemList, type TopicDetail, type TopicViewInfo } from "@vitrine/api";
import type {
  CallOptions,
  CallResult,
  DiscardInfo,
  RecordedDiscards,
  TopicDiscards,
} from "@vitrine/kafka-client/engine";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { ApiKey, DISCARDS_TAG, jsonTag, newIncrementalAlterConfigsRequest, tagJson } from "@vitrine/protocol/types";
import { expect, onTestFinished, test } from "vitest";
import { liveEndpoints } from "../src/index.ts";
import { serve } from "./harness.ts";
import { MemoryEngine } from "./memory-engine.ts";
import { Users } from "./users.ts";

const DISCARD = {
  partition: 0,
  brokerId: 1,
  leaderEpoch: 4,
  fromOffset: 20,
  toOffset: 30,
  acknowledged: 10,
  isExact: true,
  cause: "leader-change",
  newLeaderId: 2,
  timeMs: 0,
} as const;

class DiscardEngine extends MemoryEngine {
  #recorded: readonly TopicDiscards[] = [];
  override readonly discards: RecordedDiscards = {
    list: () => this.#recorded,
    dismissalRequest: (id) => newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(DISCARDS_TAG, id)] }),
  };

  record(topic: string, ...changes: Partial<DiscardInfo>[]): void {
    if (this.topic(topic) === undefined) this.create(topic);
    const added = changes.map((change) => ({ ...DISCARD, metadataOffset: this.metadataPosition().offset, ...change }));
    const known = this.#recorded.find((entry) => entry.topic === topic);
    const entry = { topicId: this.topic(topic)!.topicId, topic, discards: [...(known?.discards ?? []), ...added] };
    this.#recorded = [...this.#recorded.filter((other) => other !== known), entry];
    this.changed();
  }

  override async call<Body>(apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>> {
    if (apiKey !== ApiKey.IncrementalAlterConfigs) return super.call(apiKey, body, options);
    // As with a real controller, the metadata shows the change only after its response.
    setImmediate(() => {
      this.#recorded = this.#recorded.filter(({ topicId }) => topicId !== tagJson(body as object, DISCARDS_TAG));
      this.changed();
    });
    return { ok: true, body: { responses: [{ errorCode: 0, errorMessage: null }] } as Body, servedBy: 1 };
  }
}

async function start(engine = new DiscardEngine()) {
  const users = new Users();
  const live = new LiveCluster({ engine, version: "1.2.3", run: "run" });
  live.start({ ticks: false });
  onTestFinished(() => live.stop());
  const server = await serve({ engine, security: users.security, live: liveEndpoints(live) });
  const send = (method: "GET" | "DELETE", path: string, user = "alice") =>
    server.send(method, path, undefined, { authorization: `User ${user}`, accept: "application/json" });
  const problems = async (user?: string) => {
    live.problems?.refresh();
    const list = JSON.parse((await send("GET", "/cluster/problems", user)).text) as ProblemList;
    return list.problems.filter(({ kind }) => kind === "writes-discarded");
  };
  const events = async (user?: string) => {
    const page = JSON.parse((await send("GET", "/cluster/events?limit=1000", user)).text) as {
      data: { e: LiveEvent }[];
    };
    return page.data.map(({ e }) => e).filter((e) => e.type === "discard");
  };
  const dismiss = async (user?: string) => send("DELETE", `/cluster/problems/${(await problems(user))[0]!.id}`, user);
  /** The topic's list in its description, which its live view must equal. */
  const listed = async (topic: string) => {
    const { discarded } = JSON.parse((await send("GET", `/topics/${topic}`)).text) as TopicDetail;
    expect((live.tables.info(`topic:${topic}`).value as TopicViewInfo).discarded).toEqual(discarded);
    return discarded;
  };
  return { engine, users, problems, events, dismiss, listed };
}

test("DW6 PB92 each discard has one event, and only acknowledged records are a problem", async () => {
  const { engine, problems, events } = await start();
  engine.record("a", { acknowledged: 0 });
  expect(await problems()).toEqual([]);
  engine.record(
    "a",
    { partition: 1 },
    { partition: 2, brokerId: 3, cause: "restart", acknowledged: 4, isExact: false },
  );
  engine.create("unrelated");
  expect((await events()).map(describeEvent)).toEqual([
    expect.stringMatching(/^Broker 1 discarded 10 records at offsets 20 to 29 of a-0: .* No producer was told/),
    expect.stringMatching(/of a-1: it lost its leadership .* 10 records written with acks=0 or acks=1 are lost$/),
    expect.stringMatching(/^Broker 3 .* of a-2: it stopped .* Up to 4 records written with acks=0 or acks=1 are lost$/),
  ]);
  expect(await problems()).toMatchObject([
    {
      resource: { type: "topic", name: "a" },
      title: expect.stringMatching(/lost up to 14 records .* \(offsets 20 to 29 of partition 1, and 1 more range\)$/),
      evidence: [
        expect.anything(),
        expect.stringMatching(/^Broker 1 .*: offsets 20 to 29 of partition 1 \(10 records\)$/),
        expect.stringMatching(/^Broker 3 stopped .*: among offsets 20 to 29 of partition 2 \(up to 4 records\)$/),
      ],
      next_step: expect.stringMatching(/^Check which .* retried\. .*acks=all.*min\.insync\.replicas/),
      dismissible: true,
    },
  ]);
});

test("DW6 PB92 a thousand partitions have ten events, with the largest losses, and one problem", async () => {
  const { engine, problems, events } = await start();
  engine.record(
    "a",
    ...Array.from({ length: 1_000 }, (_, partition) => ({ partition, acknowledged: partition === 700 ? 9 : 1 })),
  );
  const announced = await events();
  expect([announced.length, announced[0]!.p, announced.reduce((sum, { omitted }) => sum + omitted, 0)]).toEqual([
    10, 700, 990,
  ]);
  expect(await problems()).toMatchObject([{ title: expect.stringContaining("lost 1,008 records") }]);
});

test("PB92 a topic lists every harmful range until the dismissal, and a shortened problem says where", async () => {
  const { engine, problems, dismiss, listed } = await start();
  engine.record("harmless", { acknowledged: 0 });
  engine.record("a", { acknowledged: 0 }, { brokerId: 2, acknowledged: 4, isExact: false });
  const range = { first_offset: 20, last_offset: 29 };
  const first = { ...range, partition: 0, broker: 2, acknowledged: 4, exact: false };
  expect((await problems())[0]!.evidence.join()).not.toContain("topics describe");
  expect([await listed("a"), await listed("harmless")]).toEqual([[first], undefined]);
  const partitions = Array.from({ length: 96 }, (_, at) => ({ partition: at + 1 }));
  engine.record("a", ...partitions);
  expect((await problems())[0]!.evidence.at(-1)).toBe("To list all 97 ranges, run vitrine topics describe a");
  const others = partitions.map((one) => ({ ...one, ...range, broker: 1, acknowledged: 10, exact: true }));
  expect(await listed("a")).toEqual([first, ...others]);
  await dismiss();
  expect(await listed("a")).toBeUndefined();
});

test("DW6 PB92 a gateway that starts later lists the problem, without announcing the discard again", async () => {
  const engine = new DiscardEngine();
  engine.record("a", {});
  const { problems, events } = await start(engine);
  engine.record("b", { acknowledged: 0 });
  expect([(await problems()).length, (await events()).map(({ topic }) => topic)]).toEqual([1, ["b"]]);
});

test("PB92 a problem names a broker only if that broker discarded everything in its topics", async () => {
  const { engine, problems } = await start();
  const listed = async () =>
    (await problems())
      .map(({ title, symptoms }) => [
        title.replace(/ lost .* \(/, " ("),
        ...symptoms.map((one) => one.resource.name).toSorted(),
      ])
      .toSorted(([a], [b]) => a!.localeCompare(b!));
  engine.record("shop", { brokerId: 3 });
  for (const brokerId of [1, 2, 3]) engine.record("one", { brokerId });
  expect((await problems()).map(({ resource }) => resource.name).toSorted()).toEqual(["one", "shop"]);
  engine.record("till", { brokerId: 3 }, { brokerId: 1, acknowledged: 0 });
  engine.record("old", { brokerId: 3, mergedCount: 2 });
  expect(await listed()).toEqual([
    ["Several topics (discarded by former leader 3)", "shop", "till"],
    ["Several topics (discarded by their former leaders)", "old", "one"],
  ]);
});

test("PB93 viewers see and dismiss only their topics, and a dismissal needs ALTER on the cluster", async () => {
  const { engine, users, problems, events, dismiss } = await start();
  for (const topic of ["a", "b", "secret"]) engine.record(topic, {});
  users.set("bob", "ALTER CLUSTER", "DESCRIBE TOPIC a", "DESCRIBE TOPIC b");
  users.set("carol", "ALL TOPIC a");
  expect((await events("carol")).map(({ topic }) => topic)).toEqual(["a"]);
  expect(await problems("carol")).toMatchObject([{ resource: { name: "a" }, symptoms: [] }]);
  expect((await dismiss("carol")).status).toBe(403);
  expect(await problems("bob")).toMatchObject([{ resource: { type: "broker", name: "1" }, symptoms: [{}, {}] }]);
  expect((await dismiss("bob")).status).toBe(204);
  expect(await problems()).toMatchObject([{ resource: { name: "secret" } }]);
  const before = "offsets 20 to 29 of partition 0 (10 acknowledged)";
  expect(engine.auditEntries).toMatchObject([
    { type: "dismiss-loss", changes: ["a", "b"].map((name) => ({ name, field: "discarded writes", before })) },
  ]);
});
