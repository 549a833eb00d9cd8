/**
 * Runs the scenarios on real brokers under a fake clock. The expected results are those that each scenario announces
 * in `LAB_SCENARIOS`, and that follow from Kafka's guarantees.
 */
import type { LabLine, LabScenarioName } from "@vitrine/api";
import { ANONYMOUS } from "@vitrine/core";
import { Admin, sleep } from "@vitrine/kafka-client";
import { ClientConnection } from "@vitrine/kafka-connections";
import { expect, onTestFinished, test, vi } from "vitest";
import { threeBrokers, type ThreeBrokers } from "../../test/three-brokers.ts";
import type { ProcessControl } from "../cluster/process-control.ts";
import { ClusterLab } from "./cluster-lab.ts";

const PROCESS_START_MS = 1_000;

interface RunOptions {
  readonly keepsTopics?: boolean;
  /** The step at which the user stops the scenario. */
  readonly stopAt?: RegExp;
}

/** The lab's producers open their own connections. On sockets, the results would depend on the machine's load. */
function connectInMemory({ cluster, engine }: ThreeBrokers): void {
  const open = vi.spyOn(ClientConnection, "open").mockImplementation(async ({ port }) => {
    const { id } = engine.brokers().find(({ kafkaPort, internal }) => (internal?.port ?? kafkaPort) === port)!;
    const from = { listener: "client", connectionId: "lab", remote: "lab", principal: ANONYMOUS } as const;
    const request = (apiKey: number, apiVersion: number, body: unknown) =>
      new Promise((respond, disconnect) => {
        if (!cluster.nodes.get(id)!.alive) return disconnect(new Error("closed"));
        cluster.broker(id).submit({ apiKey, apiVersion, clientId: "lab", body: structuredClone(body) }, from, respond);
      });
    return { ended: null, close: () => undefined, request } as unknown as ClientConnection;
  });
  onTestFinished(() => open.mockRestore());
}

/** A request takes about one step, so a longer step means fewer records and less CPU time. */
function startLab(stepMs = 100) {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance", "Date"] });
  onTestFinished(() => void vi.useRealTimers());
  const brokers = threeBrokers();
  const { engine } = brokers;
  connectInMemory(brokers);
  const control: ProcessControl = {
    ...brokers.control,
    run: (command) => sleep(command.verb === "restart" ? PROCESS_START_MS : 0).then(() => brokers.control.run(command)),
  };
  const lab = new ClusterLab(control, () => () => undefined);
  const settled = async <Result>(work: Promise<Result>) => {
    const state = { isDone: false };
    const result = work.finally(() => (state.isDone = true));
    while (!state.isDone) {
      brokers.cluster.pass(stepMs);
      vi.advanceTimersByTime(stepMs);
      await new Promise(setImmediate);
    }
    return result;
  };
  const run = async (scenario: LabScenarioName, { keepsTopics = false, stopAt }: RunOptions = {}) => {
    const lines: LabLine[] = [];
    const changes: unknown[] = [];
    const { signal } = new AbortController();
    const emit = (line: LabLine) => {
      lines.push(line);
      if (line.lab === "step" && stopAt?.test(line.text)) lab.stop();
    };
    const onProcessChange = (...change: unknown[]) => changes.push(change);
    await settled(lab.run(scenario, { engine, emit, onProcessChange, gone: signal, closing: signal, keepsTopics }));
    const end = lines.findLast((line) => line.lab === "ends")!;
    expect(end).toMatchObject({ outcome: stopAt === undefined ? "done" : "stopped", healthy: true });
    const leftOver = [...engine.topics()].filter(({ name }) => name.startsWith("lab-"));
    expect(leftOver.length > 0, "LB4").toBe(keepsTopics);
    expect(await settled(new Admin(engine).listGroups())).toMatchObject({ groups: [] });
    return { ...end, changes, counts: end.clients.map(({ counts }) => counts) };
  };
  const victim = [1, 2, 3].find((id) => id !== engine.controllerId())!;
  return { ...brokers, lab, run, victim };
}

const SOME = expect.toSatisfy((count: number) => count > 0, "above 0");

test("acks: only acks=all loses nothing with its leader, and only idempotence prevents duplicates", async () => {
  const { run, victim } = startLab();
  const { counts, changes, seen } = await run("acks");
  const [none, leader, all, idempotent] = counts;
  expect(counts).toEqual([
    { sent: SOME, found: none!.sent! - none!.lost!, lost: SOME, doubled: 0 },
    { sent: SOME, acknowledged: leader!.sent, found: leader!.sent! - leader!.lost!, lost: SOME, doubled: SOME },
    { sent: SOME, acknowledged: all!.sent, found: all!.sent, lost: 0, doubled: SOME },
    { sent: SOME, acknowledged: idempotent!.sent, found: idempotent!.sent, lost: 0, doubled: 0 },
  ]);
  expect(seen).toEqual([
    `acks=0 lost ${none!.lost} of ${none!.sent} records without any error; no duplicates.`,
    expect.stringContaining(
      `lost ${leader!.lost} of ${leader!.sent} records that were acknowledged; ${leader!.doubled} were`,
    ),
    expect.stringContaining(`acks=all lost nothing; ${all!.doubled} were`),
    expect.stringContaining("idempotent lost nothing; no duplicates"),
  ]);
  expect(changes).toEqual([
    [victim, "running", "isolated"],
    [victim, "isolated", "exited"],
    [victim, "exited", "running"],
  ]);
});

test("min-insync: only acks=all with min.insync.replicas=3 is rejected, and acks=1 is unreadable", async () => {
  const { counts, seen } = await startLab().run("min-insync");
  expect(counts.map(({ refused, lost }) => [refused, lost])).toEqual([
    [undefined, 0],
    [SOME, 0],
    [undefined, 0],
  ]);
  expect(seen[1]).toContain(`${counts[1]!.refused} records rejected with NOT_ENOUGH_REPLICAS,`);
  expect(seen[2]).toMatch(/but [1-9]\d+ records could not be read/);
});

test("frozen-follower: acks=all waits for the session timeout, and acks=1 does not", async () => {
  const { counts, seen } = await startLab().run("frozen-follower");
  expect(counts.map(({ lost, longest_wait_ms: waitMs }) => [lost, waitMs! > 2_000])).toEqual([
    [0, true],
    [0, false],
  ]);
  expect(seen[2]).toMatch(/slowest write took 0\.\d s, compared with [23]\.\d s/);
});

test("split: only the acks=1 writes to the old leader are lost", async () => {
  const { counts, seen } = await startLab().run("split");
  expect(counts.map(({ lost }) => lost)).toEqual([SOME, 0, 0]);
  expect(seen[0]).toContain(`lost ${counts[0]!.lost} of them`);
  expect(seen[1]).toContain("acknowledged 0 while isolated and lost none");
});

test("full-disk: rejected writes are not stored, and another replica takes over", async () => {
  const { counts, seen } = await startLab().run("full-disk");
  const [once, retrying] = counts;
  expect(counts).toEqual([
    { sent: SOME, refused: SOME, acknowledged: SOME, found: once!.sent! - once!.refused!, lost: 0, doubled: 0 },
    { sent: SOME, acknowledged: retrying!.sent, found: retrying!.sent, lost: 0, doubled: 0 },
  ]);
  expect(seen[0]).toContain(`${once!.refused} records rejected with KAFKA_STORAGE_ERROR`);
  expect(seen[2]).toContain("took over as the leader");
});

test("zombie-producer: all orders are duplicated without a transactional.id, and none with it", async () => {
  const { counts, seen } = await startLab().run("zombie-producer");
  expect(counts).toEqual([
    { sent: 40, acknowledged: 40, refused: 0 },
    { sent: 40, acknowledged: 40, refused: 0, found: 40, doubled: 40 },
    { sent: 40, acknowledged: 20, refused: 20 },
    { sent: 40, acknowledged: 40, refused: 0, found: 40, doubled: 0 },
  ]);
  expect(seen.join()).toMatch(/, 40 of 40 .*, 0 of 40 .*INVALID_PRODUCER_EPOCH and its commit with PRODUCER_FENCED/);
});

test("LB9 delivery-semantics: a crash after order 24 loses 25 to 30, repeats 21 to 24, or aborts those", async () => {
  const { clients, counts } = await startLab().run("delivery-semantics");
  const copies = (first: number, last: number, count: number) =>
    Array<number>(40)
      .fill(1)
      .fill(count, first - 1, last);
  expect(clients.map(({ name, output }) => [name, output?.copies])).toEqual([
    ["at-most-once", copies(25, 30, 0)],
    ["at-least-once", copies(21, 24, 2)],
    ["exactly-once", copies(21, 24, 1)],
  ]);
  expect(counts).toEqual([
    { read: 34, read_again: 0, found: 34, lost: 6, doubled: 0, aborted: 0 },
    { read: 44, read_again: 4, found: 40, lost: 0, doubled: 4, aborted: 0 },
    { read: 44, read_again: 4, found: 40, lost: 0, doubled: 0, aborted: 4 },
  ]);
});

test("slow-consumer: only the member with long polls is evicted, and its records are processed again", async () => {
  const { counts, seen } = await startLab().run("slow-consumer");
  expect(counts.map(({ read, thrown_out }) => [read, thrown_out])).toEqual([
    [SOME, 0],
    [SOME, SOME],
    [SOME, 0],
  ]);
  const repeated = counts.reduce((sum, { read_again }) => sum + read_again!, 0);
  expect(repeated).toEqual(SOME);
  expect(seen.slice(1)).toEqual([expect.stringContaining(`${repeated} records`), expect.stringContaining("stayed")]);
});

test("rebalance-storm: the classic protocol revokes all 12 partitions, KIP-848 only the 4 that move", async () => {
  const [classic, consumer] = (await startLab(20).run("rebalance-storm")).counts;
  // Three members each leave and join.
  expect([classic!.taken_away, consumer!.taken_away]).toEqual([6 * 12, 6 * 4]);
  expect(consumer!.standstill_ms).toBeLessThan(classic!.standstill_ms!);
});

test("LB10 scale-out: the added broker is removed again, and no record is lost or duplicated", async () => {
  const { run, engine } = startLab();
  const { counts, changes } = await run("scale-out");
  expect(counts).toEqual(counts.map(({ sent }) => ({ sent, acknowledged: sent, found: sent, lost: 0, doubled: 0 })));
  expect(changes).toEqual([
    [4, null, "added"],
    [4, null, "removed"],
  ]);
  expect(engine.brokers().map(({ id }) => id)).toEqual([1, 2, 3]);
});

test("LB1, LB5: a stopped scenario restores its broker, and the next one needs a healthy, clean cluster", async () => {
  const { run, lab, engine, control, victim } = startLab();
  const acts = ["isolate", "kill"].map((verb) => ({ verb, node: victim }));
  expect(lab.preview("acks", engine)).toEqual({ acts, hindrance: null });
  const { changes } = await run("min-insync", { stopAt: /is killed/, keepsTopics: true });
  expect(changes).toEqual([
    [victim, "running", "exited"],
    [victim, "exited", "running"],
  ]);
  await control.run({ verb: "freeze", kind: "broker", id: 3 });
  const names = ["min-insync", "damaged-replica", "acks"] as const;
  expect(names.map((name) => lab.preview(name, engine).hindrance)).toEqual([
    expect.stringContaining("topic lab-min-insync-2 already exists"),
    expect.stringContaining("cannot damage a replica"),
    "the cluster is not healthy: broker 3 is frozen",
  ]);
});
