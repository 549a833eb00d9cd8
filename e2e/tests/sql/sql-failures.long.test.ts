/** Two SQL servers share a chain of exactly-once queries, while the servers and a broker are killed. */
import { Admin } from "@vitrine/kafka-client";
import { expect, onTestFailed, test } from "vitest";
import { startTarget, type Target } from "../../references/clients/target.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { kafkaJars } from "../../fixtures/kafka/kafka-jars.ts";
import { readCommitted } from "../../fixtures/kafka/kcat.ts";
import { describeWith } from "../../fixtures/system/prerequisite.ts";
import {
  differences,
  LATE_QUERY,
  Model,
  QUERIES,
  type Results,
  rowOf,
  SINKS,
  TOPIC_PREFIX,
} from "../../faults/sql-failures/model.ts";
import { COMMAND_TOPIC, Servers } from "../../faults/sql-failures/servers.ts";
import { Subscriber } from "../../faults/sql-failures/subscriber.ts";
import { KAFKA_SETTINGS, openEngine, serversOf } from "../../faults/streams-failures/brokers.ts";
import { Load } from "../../faults/streams-failures/load.ts";
import { PARTITIONS } from "../../faults/streams-failures/workload.ts";

const TIMEOUT_MS = 600_000;
const kcat = installed("kcat");

describeWith(kcat, "on Vitrine", () => {
  test("SQL results stay exact through kills", () => check("vitrine"), TIMEOUT_MS);
});

describeWith(kcat.ok ? kafkaJars() : kcat, "on Apache Kafka", () => {
  test("SQL results stay exact through kills", () => check("kafka"), TIMEOUT_MS);
});

async function check(targetName: Target["name"]): Promise<void> {
  const startedMs = performance.now();
  const timeline: string[] = [];
  const log = (step: string) => timeline.push(`${((performance.now() - startedMs) / 1_000).toFixed(1)} s: ${step}`);
  onTestFailed(() => console.error(timeline.join("\n")));

  await using resources = new AsyncDisposableStack();
  const target = resources.adopt(await startTarget(targetName, KAFKA_SETTINGS), (started) => started.stop());
  const engine = resources.adopt(await openEngine(target), (opened) => opened.close());
  const admin = new Admin(engine);
  const servers = resources.adopt(new Servers(admin, serversOf(target)), (all) => all.close());
  const load = resources.adopt(new Load(engine, TOPIC_PREFIX), (running) => running.close());
  const subscribers = [new Subscriber(), new Subscriber()] as const;
  for (const subscriber of subscribers) resources.defer(() => subscriber.close());
  const [roaming, staying] = subscribers;
  const subscribe = (subscriber: Subscriber, name: "a" | "b") =>
    servers.until(`a subscription on ${name}`, () => subscriber.connect(servers.urlOf(name)).then(() => true));

  log("start the servers");
  const spec = { partitions: PARTITIONS, replicationFactor: 3, configs: {} };
  for (const name of ["events", "receipts"]) await admin.createTopic({ ...spec, name: `${TOPIC_PREFIX}.${name}` });
  await Promise.all([servers.start("a"), servers.start("b")]);
  await servers.run("b", QUERIES);

  await load.during(async () => {
    await servers.untilSharing(4);
    await Promise.all([subscribe(roaming, "a"), subscribe(staying, "b")]);

    log("kill server a, and restart it with its state");
    await servers.kill("a");
    await Promise.all([servers.start("a"), subscribe(roaming, "b")]);
    await servers.untilSharing(4);

    log("kill server b and the leader of the command topic");
    const leader = await servers.until("the command topic's leader", async () => {
      await engine.loadTopics([COMMAND_TOPIC]);
      return target.brokerIds.find((id) => id === engine.topic(COMMAND_TOPIC)?.partitions[0]?.leader);
    });
    await Promise.all([servers.kill("b"), target.killBroker(leader)]);
    await servers.run("a", LATE_QUERY);
    log("server a takes over");
    await servers.untilSharing(5);
    await subscribe(roaming, "a");

    log("restart the broker, and server b without its state");
    servers.deleteState("b");
    await Promise.all([servers.start("b"), target.restartBroker(leader)]);
    await servers.untilSharing(5);
    await subscribe(staying, "b");
  });

  log(`check the results of ${load.eventCount} events`);
  const model = new Model(load);
  // The last events may still be in the chain. If results stay wrong, the error has the differences.
  const results = await servers.until("exact results", async () => {
    const read = await readResults(target);
    const problems = model.problemsOf(read);
    if (problems.length > 0) throw new Error(problems.join("\n"));
    return read;
  });
  const pulls = [
    ["SELECT user, n, units, price FROM totals", model.totals],
    ["SELECT user, WINDOWSTART, n, units, price FROM windows", model.windows],
  ] as const;
  for (const name of ["a", "b"] as const)
    for (const [sql, expected] of pulls)
      await servers.until(`exact rows of ${sql} on ${name}`, async () => {
        const text = await servers.run(name, sql);
        const problems = differences(sql, text.trim().split("\n").map(rowOf), expected);
        if (problems.length > 0) throw new Error(problems.join("\n"));
        return true;
      });
  const committed = new Set(results.get("TOTALS"));
  for (const subscriber of subscribers) {
    await subscriber.untilRows(model.totals);
    expect(subscriber.problems).toEqual([]);
    expect(subscriber.updates.filter((update) => !committed.has(update))).toEqual([]);
  }
  // A duplicate would follow the last expected record.
  expect(model.problemsOf(await readResults(target))).toEqual([]);
}

async function readResults(target: Target): Promise<Results> {
  const read = async (sink: (typeof SINKS)[number]) =>
    [sink, (await readCommitted(serversOf(target), sink, "%s")).map(rowOf)] as const;
  return new Map(await Promise.all(SINKS.map(read)));
}
