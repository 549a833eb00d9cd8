/** The runtime's behaviour on a real cluster. The rules are in `packages/streams/src/runtime/SPEC.md`. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { EARLIEST, findTopic, Producer } from "@vitrine/kafka-client";
import { KafkaStreams, RetriableError, serdes, StreamsBuilder, Suppressed, TimeWindows } from "@vitrine/streams";
import { configOnEngine } from "@vitrine/streams/shared-engine";
import { test } from "vitest";
import { testDeployments } from "./deployment-tests.ts";
import { EXACTLY_ONCE, scenariosOn, STRINGS, type Target } from "./scenario.ts";

export function testRuntime(target: () => Target): void {
  const scenario = scenariosOn(target, test.concurrent);
  testDeployments(scenario);

  for (const processingGuarantee of ["at_least_once", "exactly_once_v2"] as const)
    scenario(`SU14, SU15: ${processingGuarantee} counts words across restarts and lost state`, async (s, expect) => {
      let total = 0;
      const run = async (config: object = {}) => {
        s.restoredRecords = 0;
        const app = await s.start(s.wordCount(), { processingGuarantee, ...config });
        await s.produce({ value: "a b a" });
        total++;
        await expect.poll(() => s.latest()).toEqual([`a=${2 * total}`, `b=${total}`]);
        expect(await app.close()).toBe(true);
        return app;
      };
      await run();
      await run();
      expect(s.restoredRecords).toBe(0);
      const changelog = () => s.read(`${s.id}-counts-changelog`);
      const before = (await changelog()).length;
      await run({ stateDir: join(s.stateDir, "other") });
      expect(s.restoredRecords).toBe(before);
      const tail = (await changelog()).length - before;
      const app = await run();
      expect(s.restoredRecords).toBe(tail);
      app.cleanUp();
      await run();
      expect(s.restoredRecords).toBeGreaterThan(tail);
      writeFileSync(join(s.stateDir, s.id, "0", "1_0.sqlite"), "not a database".repeat(999));
      await run();
      expect(s.logs.join()).toContain("state of task 1_0 is deleted and restored");
    });

  scenario("warns about a created source topic, a dropped record and a renamed store", async (s, expect) => {
    const source = `${s.id}-misspelled`;
    const countInto = (store: string) => {
      const builder = new StreamsBuilder();
      builder
        .stream(source, STRINGS)
        .groupByKey()
        .count({ name: "count", store })
        .toStream()
        .to(s.output, { value: serdes.json() });
      return s.start(builder);
    };
    const app = await countInto("before");
    await s.produce({ topic: source }, { topic: source }, { topic: source, key: "a" });
    await expect.poll(() => s.latest()).toEqual(["a=1"]);
    await app.close();
    await expect(countInto("after")).rejects.toThrow(`delete topic ${s.id}-before-changelog`);
    await s.admin.deleteTopic(`${s.id}-before-changelog`);
    await countInto("after");
    const log = s.logs.join("\n");
    expect(log).toContain(`source topic ${source} did not exist`);
    expect(log).toContain(`operator count dropped a record because its key is null (topic ${source}, partition `);
    expect(log).toContain("store after starts empty");
    expect(log).toContain(`no longer uses topic ${s.id}-before-changelog`);
  });

  scenario(
    "SU14: scales out and in, with standby tasks",
    async (s, expect) => {
      const config = { ...EXACTLY_ONCE, numStandbyReplicas: 1, repartitionPurgeIntervalMs: 50 };
      const first = await s.start(s.wordCount(), config);
      await s.produce({ value: "a b c d" });
      const second = await s.start(s.wordCount(), config);
      await expect.poll(() => second.metrics().taskCounts).toMatchObject({ active: 2, standby: 1 });
      await s.produce({ value: "a b", partition: 0 }, { value: "c d", partition: 1 });
      await expect.poll(() => s.latest()).toEqual(["a=2", "b=2", "c=2", "d=2"]);
      await first.close();
      await expect.poll(() => second.metrics().taskCounts).toMatchObject({ active: 4, standby: 0 });
      await s.produce({ value: "a b c d" });
      await expect.poll(() => s.latest()).toEqual(["a=3", "b=3", "c=3", "d=3"]);
      const topic = await findTopic(s.admin.engine, second.metrics().repartitionTopics[0]!);
      const query = { partitions: [0], timestamp: EARLIEST, isolation: "committed", timeoutMs: 5_000 } as const;
      await expect.poll(async () => (await s.admin.listOffsets(topic, query)).get(0)!.offset).toBeGreaterThan(0);
    },
    2,
  );

  scenario("SU7: a RetriableError and a fenced producer cause neither loss nor duplicates", async (s, expect) => {
    let failures = 2;
    const failing = () => {
      if (failures-- > 0) throw new RetriableError("the dependency is down");
    };
    const app = await s.start(s.wordCount(failing), EXACTLY_ONCE);
    await s.produce({ value: "a b a" });
    await expect.poll(() => s.latest()).toEqual(["a=2", "b=1"]);
    await s.admin.fenceProducer(`${s.id}-${app.metrics().instanceId}`, 10_000);
    await s.produce({ value: "a b a" });
    await expect.poll(() => s.latest()).toEqual(["a=4", "b=2"]);
  });

  scenario("SU13: restoring outwaits an open transaction on the changelog", async (s, expect) => {
    await (await s.start(s.wordCount(), EXACTLY_ONCE)).close();
    const topic = `${s.id}-counts-changelog`;
    const zombie = new Producer(target().engine, { transactionalId: `${s.id}-zombie`, transactionTimeoutMs: 300_000 });
    await zombie.initTransactions();
    zombie.beginTransaction();
    await zombie.produce({ topic, key: "a", value: Buffer.from("0000000000000063", "hex") });
    await s.produce({ topic, key: "b", value: Buffer.from("0000000000000007", "hex") }, { value: "a b" });
    const app = s.create(s.wordCount(), EXACTLY_ONCE);
    const started = app.start();
    await expect.poll(() => app.metrics().taskCounts).toMatchObject({ active: 1, restoring: 1 });
    await expect.poll(() => s.read(app.metrics().repartitionTopics[0])).toHaveLength(2);
    expect(app.state()).toBe("REBALANCING");
    await zombie.abortTransaction();
    await started;
    await expect.poll(() => s.latest()).toEqual(["a=1", "b=8"]);
  });

  scenario("SU10, SU11: handlers see unreadable, failing and oversized records", async (s, expect) => {
    const builder = new StreamsBuilder();
    builder
      .stream(s.input, { key: serdes.string(), value: serdes.json<number>() })
      .mapValues((length) => "x".repeat(length))
      .to(() => s.output, STRINGS);
    const stages: string[] = [];
    await s.produce(...["{", "-1", "2000000", "2"].map((value, index) => ({ key: `k${index}`, value })));
    await s.start(builder, {
      ...EXACTLY_ONCE,
      deserializationExceptionHandler: "dead-letter",
      processingExceptionHandler: "skip",
      productionExceptionHandler: ({ stage, offset }) => (stages.push(`${stage} ${offset}`), "dead-letter"),
    });
    await expect.poll(() => s.read()).toEqual(["k3=xx"]);
    await expect.poll(async () => (await s.read(`${s.id}-dlq`)).sort()).toEqual(["k0={", "k2=2000000"]);
    expect(stages).toContain("production 2");
  });

  scenario("the uncaught exception handler restarts or stops the instance", async (s, expect) => {
    const builder = new StreamsBuilder();
    builder.stream(s.input).to(s.output);
    const app = s.create(builder);
    const errors: string[] = [];
    app.setUncaughtExceptionHandler(({ message }) => (errors.push(message) < 2 ? "REPLACE_THREAD" : "SHUTDOWN_CLIENT"));
    await app.start();
    await s.produce({ value: "{" });
    await expect.poll(() => app.state()).toBe("ERROR");
    expect(errors).toEqual([expect.stringContaining(`topic ${s.input}, partition 0, offset 0`), errors[0]]);
  });

  scenario("a program exits after close, and with an error code after a fatal error", async (s, expect) => {
    const run = async (ending: string) => {
      const program = `
        import { KafkaStreams, StreamsBuilder } from "@vitrine/streams";
        const builder = new StreamsBuilder();
        builder.stream("${s.input}").to("${s.output}");
        const app = new KafkaStreams(builder.build(), ${JSON.stringify(s.config)});
        app.pause();
        await app.start();
        ${ending}`;
      const child = spawn(process.execPath, ["--input-type=module", "-e", program], { cwd: import.meta.dirname });
      const [[code], output] = await Promise.all([once(child, "exit"), text(child.stderr)]);
      return { code: code as number, output };
    };
    await s.produce({ value: "{" });
    expect(await run("await app.close();")).toMatchObject({ code: 0 });
    expect(await run("app.resume();")).toEqual({ code: 1, output: expect.stringContaining("RecordError") });
  });

  scenario("SU16: a global table is loaded first and then followed; mapAsync keeps its order", async (s, expect) => {
    const topic = `${s.id}-names`;
    await s.createTopic(topic, 2);
    await s.produce({ topic, key: "1", value: "Ann" }, { key: "k", value: "1" }, { key: "k", value: "2" });
    const builder = new StreamsBuilder();
    const names = builder.globalTable(topic, STRINGS);
    builder
      .stream(s.input, STRINGS)
      .mapAsync((id) => new Promise<string>((resolve) => setImmediate(resolve, id)))
      .leftJoin(
        names,
        (_key, id) => id,
        (id, name) => name ?? id,
      )
      .to(s.output, STRINGS);
    const app = await s.start(builder, EXACTLY_ONCE);
    await expect.poll(() => s.read()).toEqual(["k=Ann", "k=2"]);
    await s.produce({ topic, key: "2", value: "Bo" });
    const positions = () => app.metrics().tasks.find(({ state }) => state === "global")!.inputs;
    await expect.poll(() => positions().reduce((sum, { position }) => sum + (position ?? 0), 0)).toBe(2);
    await s.produce({ key: "k", value: "2" });
    await expect.poll(() => s.read()).toEqual(["k=Ann", "k=2", "k=Bo"]);
  });

  scenario("ST8, ST9: the idle timeout closes a window, which stays closed after a restart", async (s, expect) => {
    const builder = new StreamsBuilder();
    builder
      .stream(s.input, STRINGS)
      .groupByKey()
      .windowedBy(TimeWindows.ofSizeWithNoGrace(100))
      .count()
      .suppress(Suppressed.untilWindowCloses())
      .toStream()
      .selectKey(({ key }) => key)
      .to(s.output, { key: serdes.string(), value: serdes.json() });
    const record = { key: "a", timestampMs: Date.now() };
    await s.produce(record, record);
    const first = await s.start(builder, { ...EXACTLY_ONCE, idleTimeoutMs: 100 });
    await expect.poll(() => s.read()).toEqual(["a=2"]);
    await first.close();
    await s.produce(record);
    const second = await s.start(builder, EXACTLY_ONCE);
    const drops = () => second.metrics().operators.flatMap(({ dropped }) => dropped);
    await expect.poll(drops).toMatchObject([{ reason: "late", count: 1 }]);
  });

  scenario("SU17: deleted input is reported, here on a shared engine", async (s, expect) => {
    await (await s.start(s.wordCount())).close();
    await s.produce({ value: "a" }, { value: "b" });
    await s.admin.deleteRecords({ topic: s.input, partition: 0 }, 1);
    const config = configOnEngine(target().engine, { ...s.config, logger: () => undefined });
    await using app = new KafkaStreams(s.wordCount().build(), config);
    await app.start();
    await expect.poll(() => s.latest()).toEqual(["b=1"]);
    expect(app.metrics().lastError).toContain(`offsets 0 to 0 of ${s.input}-0 were deleted`);
  });

  scenario("start rejects topics that are not co-partitioned", async (s, expect) => {
    await s.createTopic(`${s.id}-table`, 2);
    const builder = new StreamsBuilder();
    builder.stream(s.input).join(builder.table(`${s.id}-table`), (value) => value);
    await expect(s.start(builder)).rejects.toThrow("must be co-partitioned");
  });
}
