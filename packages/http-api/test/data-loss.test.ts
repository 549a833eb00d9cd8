/** Recorded losses in the problem list, the health status and the metrics; their dismissal and acceptance. */
import type { ProblemList } from "@vitrine/api";
import { errorCode, type ErrorName } from "@vitrine/core";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import type { BrokerInfo, CallOptions, CallResult, LossInfo, RecordedLosses } from "@vitrine/kafka-client/engine";
import {
  ApiKey,
  type IncrementalAlterConfigsRequest,
  jsonTag,
  newIncrementalAlterConfigsRequest,
  RECORD_LOSS_TAG,
  tagJson,
} from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { liveEndpoints } from "../src/index.ts";
import { serve } from "./harness.ts";
import { MemoryEngine } from "./memory-engine.ts";
import { Users } from "./users.ts";

const LOSS: LossInfo = {
  partition: 0,
  cause: "sole-replica",
  brokerId: 1,
  fromOffset: 20,
  toOffset: null,
  state: "possible",
  timeMs: 1,
};
const OFFLINE: LossInfo = { ...LOSS, cause: "set-aside", state: "offline" };

/** As with a real controller, the metadata shows a change only after its response. */
class LossEngine extends MemoryEngine {
  readonly recorded = new Map<string, LossInfo>();
  override readonly losses: RecordedLosses = {
    list: () =>
      Array.from(this.recorded, ([topic, loss]) => ({ topicId: this.topic(topic)!.topicId, topic, losses: [loss] })),
    dismissalRequest: (id) => newIncrementalAlterConfigsRequest({ unknownTags: [jsonTag(RECORD_LOSS_TAG, id)] }),
  };
  fencedId = -1;
  electionError: ErrorName = "NONE";
  afterElection: LossInfo = { ...LOSS, timeMs: 2 };

  override brokers(): readonly BrokerInfo[] {
    return super.brokers().map((broker) => ({ ...broker, fenced: broker.id === this.fencedId }));
  }

  override async call<Body>(apiKey: number, body: unknown, options: CallOptions): Promise<CallResult<Body>> {
    if (options.to !== "controller" || !this.quorum) return super.call(apiKey, body, options);
    const respond = (response: object): CallResult<Body> => ({ ok: true, body: response as Body, servedBy: 1 });
    if (apiKey === ApiKey.IncrementalAlterConfigs) {
      const id = tagJson(body as IncrementalAlterConfigsRequest, RECORD_LOSS_TAG);
      this.#later(() => this.recorded.delete(this.losses.list().find(({ topicId }) => topicId === id)!.topic));
      return respond({ responses: [{ errorCode: 0, errorMessage: null }] });
    }
    if (apiKey !== ApiKey.ElectLeaders) return super.call(apiKey, body, options);
    expect(body).toMatchObject({ electionType: 1, topicPartitions: [{ topic: "a", partitions: [0] }] });
    if (this.electionError === "NONE")
      this.#later(() => {
        this.setLeader("a", 0, 1);
        this.#later(() => this.recorded.set("a", this.afterElection));
      });
    const partitionResult = [{ partitionId: 0, errorCode: errorCode(this.electionError), errorMessage: null }];
    return respond({ errorCode: 0, replicaElectionResults: [{ topic: "a", partitionResult }] });
  }

  #later(change: () => unknown): void {
    setImmediate(() => {
      change();
      this.changed();
    });
  }
}

async function start(losses: Record<string, LossInfo>) {
  const engine = new LossEngine();
  for (const [topic, loss] of Object.entries(losses)) {
    engine.create(topic);
    engine.recorded.set(topic, loss);
    if (loss.state === "offline") engine.setLeader(topic, 0, -1);
  }
  const users = new Users();
  const live = new LiveCluster({ engine, version: "1.2.3", run: "run" });
  live.start({ ticks: false });
  onTestFinished(() => live.stop());
  const server = await serve({ engine, security: users.security, live: liveEndpoints(live) });
  const send = (method: "GET" | "POST" | "DELETE", path: string, user = "alice") =>
    server.send(method, path, undefined, { authorization: `User ${user}` });
  const problems = async (user?: string) =>
    (JSON.parse((await send("GET", "/cluster/problems", user)).text) as ProblemList).problems.filter(
      ({ kind }) => kind === "data-loss",
    );
  const dismiss = async (user?: string) => send("DELETE", `/cluster/problems/${(await problems(user))[0]!.id}`, user);
  return { engine, users, send, problems, dismiss };
}

test("PB22, PB24: a loss is reported until an administrator dismisses it", async () => {
  const { engine, users, send, problems, dismiss } = await start({ a: LOSS });
  users.set("bob", "ALL TOPIC a");
  users.set("carol", "ALL TOPIC other");
  const status = async (user: string) => (await send("GET", "/v1/live?view=cluster", user)).text;
  expect((await send("GET", "/metrics")).text).toContain('vitrine_data_loss_partitions{topic="a",state="possible"} 1');
  for (const user of ["alice", "bob"]) expect(await status(user)).toContain("1 topic may have lost records");
  expect(await status("carol")).toContain("Healthy");
  expect(await problems("carol")).toEqual([]);
  expect((await dismiss("bob")).status).toBe(403);

  expect((await dismiss()).status).toBe(204);
  expect(await problems()).toEqual([]);
  expect(await status("alice")).toContain("Healthy");
  expect(engine.auditEntries).toMatchObject([
    { type: "dismiss-loss", changes: [{ name: "a", before: "offsets 20 and later of partition 0 (possible)" }] },
  ]);
});

test("PB24: dismissing an event leaves the topics that the caller cannot see", async () => {
  const { engine, users, send, dismiss } = await start({ a: LOSS, b: LOSS, secret: LOSS });
  users.set("bob", "ALTER CLUSTER", "DESCRIBE TOPIC a", "DESCRIBE TOPIC b");
  expect((await send("GET", "/metrics", "bob")).text).not.toContain("secret");
  expect((await dismiss("bob")).status).toBe(204);
  expect([...engine.recorded.keys()]).toEqual(["secret"]);
});

test("PB24: without a quorum, a dismissal fails and changes nothing", async () => {
  const { engine, send, problems } = await start({ a: LOSS });
  const [problem] = await problems();
  engine.quorum = false;
  // Each attempt uses up the time that is allowed for retries.
  const now = performance.now.bind(performance);
  const clock = vi.spyOn(performance, "now").mockImplementation(() => {
    return now() + 20_000 * engine.calls.filter(({ apiKey }) => apiKey === ApiKey.IncrementalAlterConfigs).length;
  });
  const { status, text } = await send("DELETE", `/cluster/problems/${problem!.id}`);
  clock.mockRestore();
  expect([status, text]).toEqual([503, expect.stringContaining("the controller quorum is lost")]);
  expect([engine.recorded.size, engine.auditEntries.length]).toEqual([1, 0]);
});

const ACCEPT = "/topics/a/partitions/0/accept-loss";

test("PB24, PB26: an offline loss is not dismissed, and is accepted only with all replicas or by force", async () => {
  const { engine, users, send, dismiss } = await start({ a: OFFLINE });
  expect((await dismiss()).status).toBe(409);
  users.set("bob", "ALL TOPIC a");
  expect((await send("POST", ACCEPT, "bob")).status).toBe(403);
  engine.fencedId = 3;
  expect(await send("POST", ACCEPT)).toMatchObject({ status: 409, text: expect.stringContaining("brokers [3]") });
  engine.electionError = "ELIGIBLE_LEADERS_NOT_AVAILABLE";
  expect(await send("POST", `${ACCEPT}?force=true`)).toMatchObject({
    status: 503,
    text: expect.stringContaining("no replica is available"),
  });
  engine.electionError = "NONE";
  expect((await send("POST", `${ACCEPT}?force=true`)).json).toMatchObject({
    elected: 1,
    lost: [],
    losses: [{ cause: "sole-replica", state: "possible", first_offset: 20, last_offset: null }],
  });
  expect(engine.auditEntries).toMatchObject([
    { type: "accept-loss", changes: [{ after: "possibly offsets 20 and later" }] },
  ]);
});

test("PB26: a certain loss with a known end is reported as lost", async () => {
  const { engine, send } = await start({ a: OFFLINE });
  engine.afterElection = { ...LOSS, cause: "unclean-election", toOffset: 30, state: "certain" };
  expect((await send("POST", ACCEPT)).json).toMatchObject({ lost: [{ first_offset: 20, last_offset: 29 }] });
});
