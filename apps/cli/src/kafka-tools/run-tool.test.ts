/** Runs the tools against a real broker, and compares their output and their effects with a model. */
import { Readable } from "node:stream";
import { Admin, Consumer } from "@vitrine/kafka-client";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { BROKER_ID, FEW_COORDINATORS, startListeningBroker } from "../../../../packages/connect/test/one-broker.ts";
import {
  commitInside,
  createUnevenLogs,
  type ModelLog,
  offsetAtTime,
  offsetRows,
  seededDraws,
  withinLog,
} from "../../../../packages/connect/test/uneven-logs.ts";
import { runTool } from "./run-tool.ts";

const node = await startListeningBroker(FEW_COORDINATORS);
afterAll(() => node.stop());
const admin = new Admin(node.engine);
const logs = await createUnevenLogs(node.engine, seededDraws(1));
const address = `127.0.0.1:${node.listener.port}`;

/** The arguments are separated by spaces. `rows` has the words of each line that is not empty. */
async function run(command: string, { input = "", exitCode = 0 } = {}) {
  const [name, ...argv] = command.split(" ");
  const warnings: string[] = [];
  let output = "";
  const actual = await runTool(name!, [...argv, "--bootstrap-server", address], {
    input: () => Readable.from([Buffer.from(input)]),
    isTerminal: false,
    write: async (data) => void (output += Buffer.from(data).toString()),
    warn: (message) => warnings.push(message),
    interruption: () => new AbortController().signal,
  });
  expect(actual, `${command}: ${warnings.join("\n")}`).toBe(exitCode);
  const lines = output.split("\n").filter(Boolean);
  return { lines, rows: lines.map((line) => line.trim().split(/\s+/)), warnings };
}

const words = (...cells: unknown[]) => cells.map(String);
const topicOptions = (selected: readonly ModelLog[]) =>
  selected.map(({ topic, partition }) => `--topic ${topic}:${partition}`).join(" ");

test("resets move the selected partitions of one group, and only with --execute", async () => {
  const draws = seededDraws(2);
  const committed = await commitInside(admin, draws, "billing", logs);
  const bystander = await commitInside(admin, draws, "audit", logs);
  const { timestampMs } = logs[1]!.records[4]!;
  const zoneless = new Date(timestampMs).toISOString().slice(0, -1);
  const targets: [string, (log: ModelLog) => number][] = [
    ["--shift-by 2", (log) => committed.get(log)! + 2],
    [`--to-datetime ${zoneless}`, (log) => offsetAtTime(log, timestampMs)],
    ["--to-offset 15", () => 15],
    ["--shift-by -9", (log) => committed.get(log)! - 9],
    ["--to-latest", ({ end }) => end],
    ["--to-earliest", ({ start }) => start],
    ["--by-duration P1DT2H", ({ end }) => end],
  ];
  for (const [step, [option, requested]] of targets.entries()) {
    const chosen = step % 3 === 2 ? logs : draws.some(logs);
    const scope = chosen === logs ? "--all-topics" : topicOptions(chosen);
    const planned = new Map(chosen.map((log) => [log, withinLog(log, requested(log))]));
    const table = offsetRows(logs, planned).map((row) => words("billing", row.topic, row.partition, row.offset));
    const clamped = logs.filter((log) => planned.has(log) && planned.get(log) !== requested(log));
    const mode = step === 4 ? "--dry-run" : "--execute";
    const { rows, warnings } = await run(
      `kafka-consumer-groups --reset-offsets --group billing ${scope} ${option} ${mode}`,
    );
    expect(rows, option).toEqual([["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"], ...table]);
    expect(warnings).toEqual(
      clamped.map((log) => expect.stringMatching(`${log.topic}-${log.partition} .* ${planned.get(log)}\\.`)),
    );
    if (mode === "--execute") for (const [log, offset] of planned) committed.set(log, offset);
    expect(await admin.fetchOffsets("billing"), option).toMatchObject(offsetRows(logs, committed));
  }
  await run("kafka-consumer-groups --reset-offsets --group audit --all-topics --to-latest");
  expect(await admin.fetchOffsets("audit")).toMatchObject(offsetRows(logs, bystander));
});

test("a description has each partition's offset, end, lag and owner, and deletions remove what they name", async () => {
  const committed = await commitInside(admin, seededDraws(3), "shipping", logs.slice(1));
  await commitInside(admin, seededDraws(4), "idle", logs);
  const consumer = new Consumer(node.engine, { groupId: "shipping", instanceId: "pod-4", assignors: ["range"] });
  onTestFinished(() => consumer.close());
  consumer.subscribe(["orders"]);
  await vi.waitUntil(() => consumer.groupState().isStable, { timeout: 30_000, interval: 2 });
  const { memberId, host, clientId } = (await admin.describeGroup("shipping")).members[0]!;
  const describe = async (view: string) =>
    (await run(`kafka-consumer-groups --describe --group shipping ${view}`)).rows.slice(1);
  expect(await describe("--offsets")).toEqual(
    logs.map((log) => {
      const offset = committed.get(log);
      const owner = log.topic === "orders" ? [memberId, host, clientId] : ["-", "-", "-"];
      const lag = offset === undefined ? "-" : log.end - offset;
      return words("shipping", log.topic, log.partition, offset ?? "-", log.end, lag, ...owner);
    }),
  );
  expect(await describe("--members")).toEqual([words("shipping", memberId, "pod-4", host, clientId, 3)]);
  expect(await describe("--state")).toEqual([words("shipping", address, `(${BROKER_ID})`, "range", "Stable", 1)]);
  expect((await run("kafka-consumer-groups --list --state Stable --type Classic")).rows.slice(1)).toEqual([
    ["shipping", "Classic", "Stable"],
  ]);

  await run("kafka-consumer-groups --reset-offsets --group shipping --all-topics --to-latest --execute");
  const deletion = await run("kafka-consumer-groups --delete-offsets --group shipping --topic payments:1");
  expect(deletion.rows.at(-1)).toEqual(["payments", "1", "Successful"]);
  expect(await admin.fetchOffsets("shipping")).toMatchObject(offsetRows(logs.slice(0, -1), committed));
  expect((await run("kafka-consumer-groups --delete --group shipping --group idle --group typo")).lines).toEqual([
    expect.stringContaining("failed"),
    expect.stringMatching(/'shipping'.*not empty/),
    expect.stringMatching(/'typo'.*not exist/),
    expect.stringMatching(/successfully: 'idle'$/),
  ]);
  expect(await admin.findGroup("idle")).toBeNull();
});

test("topics are created, grown, described and deleted by pattern", async () => {
  await run("kafka-topics --create --topic tmp-a --partitions 2 --replication-factor 1 --config retention.ms=7000");
  await run(`kafka-topics --create --topic tmp-b --replica-assignment ${BROKER_ID},${BROKER_ID},${BROKER_ID}`);
  await run("kafka-topics --create --topic tmp-b --if-not-exists");
  await run("kafka-topics --create --topic tmp-b", { exitCode: 1 });
  await run("kafka-topics --alter --topic tmp-a --partitions 4");
  const described = (name: string, count: number, configs: string) => [
    `Topic: ${name}\tTopicId: ${node.engine.topic(name)!.topicId}\tPartitionCount: ${count}\tReplicationFactor: 1` +
      `\tConfigs: min.insync.replicas=1${configs}`,
    ...Array.from(
      { length: count },
      (_, partition) =>
        `\tTopic: ${name}\tPartition: ${partition}\tLeader: ${BROKER_ID}\tReplicas: ${BROKER_ID}\tIsr: ${BROKER_ID}` +
        "\tElr: \tLastKnownElr: ",
    ),
  ];
  expect((await run("kafka-topics --describe --topic tmp-.*")).lines).toEqual([
    ...described("tmp-a", 4, ",retention.ms=7000"),
    ...described("tmp-b", 3, ""),
  ]);
  expect((await run("kafka-topics --describe --topic tmp-b --at-min-isr-partitions")).lines).toEqual(
    described("tmp-b", 3, "").slice(1),
  );
  expect((await run("kafka-topics --describe --under-min-isr-partitions --unavailable-partitions")).lines).toEqual([]);
  await run("kafka-topics --delete --topic tmp", { exitCode: 1 });
  await run("kafka-topics --delete --topic tmp-a,tmp-c");
  expect((await run("kafka-topics --list --exclude-internal --topic tmp.*,orders,__.*")).lines).toEqual([
    "orders",
    "tmp-b",
  ]);
});

test.each([
  ["topic", "orders", "payments", ["segment.ms", "delete.retention.ms"]],
  ["group", "first", "second", ["share.record.lock.duration.ms", "consumer.session.timeout.ms"]],
  ["client", "etl", "web", ["producer_byte_rate", "consumer_byte_rate"]],
  ["user", "alice", "bob", ["producer_byte_rate", "consumer_byte_rate"]],
])("configs change only the named %s and keys", async (type, one, other, [kept, deleted]) => {
  await run(`kafka-configs --alter --${type} ${one} --add-config ${kept}=51000,${deleted}=52000`);
  await run(`kafka-configs --alter --entity-type ${type}s --entity-name ${other} --add-config ${deleted}=53000`);
  await run(`kafka-configs --alter --${type} ${one} --delete-config ${deleted}`);
  const settings = async (name: string) => {
    const { lines } = await run(`kafka-configs --describe --${type} ${name}`);
    expect(lines[0]).toContain(name);
    return lines.join(" ").match(/(?<= )[\w.]+=5\d000/g);
  };
  expect([await settings(one), await settings(other)]).toEqual([[`${kept}=51000`], [`${deleted}=53000`]]);
});

test("each SCRAM mechanism of a user has its own credential", async () => {
  const credentials = "SCRAM-SHA-256=[iterations=4096,password=a],SCRAM-SHA-512=[iterations=4100,password=b]";
  await run(`kafka-configs --alter --user carol --add-config ${credentials}`);
  await run("kafka-configs --alter --user carol --delete-config SCRAM-SHA-256");
  expect((await run("kafka-configs --describe --user carol")).lines).toEqual([
    "SCRAM credential configs for user-principal 'carol' are SCRAM-SHA-512=iterations=4100",
  ]);
});

test("the consumer prints the fields of one partition's records from an offset", async () => {
  const { topic, partition, records } = logs[2]!;
  const fields = ["timestamp", "partition", "offset", "headers", "key"].map((name) => `--property print.${name}=true`);
  const { lines } = await run(
    `kafka-console-consumer --topic ${topic} --partition ${partition} --offset ${records[2]!.offset} ` +
      `--max-messages 4 --property key.separator=| ${fields.join(" ")}`,
  );
  expect(lines).toEqual(
    records.slice(2, 6).map(({ timestampMs, offset, header, key, value }) => {
      return `CreateTime:${timestampMs}|Partition:${partition}|Offset:${offset}|trace:${header}|${key}|${value}`;
    }),
  );
});

test("two runs of a group print each record once", async () => {
  const values = logs.flatMap(({ records }) => records.map(({ value }) => value));
  const consume = (count: number) =>
    run(`kafka-console-consumer --include orders|pay.* --group printer --from-beginning --max-messages ${count}`);
  const printed = [...(await consume(17)).lines, ...(await consume(values.length - 17)).lines];
  expect(printed.toSorted()).toEqual(values.toSorted());
  expect(await admin.fetchOffsets("printer")).toMatchObject(logs.map(({ end }) => ({ offset: end })));
});

test("the producer splits lines at each of its separators, and stops at a line without one", async () => {
  await admin.ensureTopic({ name: "typed", partitions: 1, replicationFactor: 1, configs: {} });
  const reader = ["parse.key=true", "parse.headers=true", "key.separator=>", "headers.delimiter=#", "null.marker=nil"]
    .concat("headers.separator=;", "headers.key.separator=~")
    .map((property) => `--property ${property}`);
  const { warnings } = await run(`kafka-console-producer --topic typed ${reader.join(" ")}`, {
    input: "a~1;b~nil#k1>v>1\nnil#nil>v2\nc~3#k3>nil\nd~4#k4\ne~5#k5>v5\n",
    exitCode: 1,
  });
  expect(warnings).toEqual([expect.stringContaining("key separator found on line number 4")]);
  const printer = ["print.key=true", "print.headers=true", "null.literal=?", "headers.separator=&"];
  const { rows } = await run(
    `kafka-console-consumer --topic typed --from-beginning --max-messages 3 --property ${printer.join(" --property ")}`,
  );
  expect(rows).toEqual([
    ["a:1&b:?", "k1", "v>1"],
    ["NO_HEADERS", "?", "v2"],
    ["c:3", "k3", "?"],
  ]);
});

test("the cluster's tools name its broker", async () => {
  expect((await run("kafka-cluster cluster-id")).lines).toEqual([`Cluster ID: ${node.engine.clusterId}`]);
  expect((await run("kafka-cluster list-endpoints")).rows[1]).toEqual(
    words(BROKER_ID, "127.0.0.1", node.listener.port, null, "unfenced", "broker"),
  );
  const { lines } = await run("kafka-broker-api-versions");
  expect(lines[0]).toContain(`${address} (id: ${BROKER_ID} rack: null`);
  expect(lines).toContainEqual(expect.stringMatching(/^\tMetadata\(3\): 0 to (\d+) \[usable: \1\],$/));
  await run("cub kafka-ready 1 0");
  await run("cub kafka-ready 2 0", { exitCode: 1 });
});
