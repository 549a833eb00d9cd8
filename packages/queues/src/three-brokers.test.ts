/** Workers of a queue whose partitions have three leaders. Each `Queues` stands for one gateway process. */
import { Admin, Producer, sleep } from "@vitrine/kafka-client";
import type { Engine } from "@vitrine/kafka-client/engine";
import { ApiKey, jsonTag, QUEUE_TAG, type ShareFetchRequest, tagJson } from "@vitrine/protocol/types";
import { expect, onTestFinished, test, vi } from "vitest";
import { runningBrokers } from "../../operations/test/three-brokers.ts";
import type { ReceivedJob } from "./backend.ts";
import { JobReserve, Queues } from "./index.ts";

const UNTIL = { timeout: 30_000, interval: 2 };
const QUEUE = "jobs";
const PARTITIONS = 3;

const valueOf = ({ record }: ReceivedJob) => Number(Buffer.from(record.value!).toString());
const optionsOf = (worker: string, lockMs: number) => {
  return { max: 1, waitMs: 0, lockMs, worker, signal: new AbortController().signal };
};

/** Passes the requests of receives through `onReceive`. */
function intercepted(
  engine: Engine,
  onReceive: (request: ShareFetchRequest, node: number, send: () => Promise<unknown>) => Promise<unknown>,
): Engine {
  const call = (apiKey: number, body: ShareFetchRequest, options: Parameters<Engine["call"]>[2]) => {
    const send = () => engine.call<never>(apiKey as never, body as never, options);
    return apiKey === ApiKey.ShareFetch ? onReceive(body, (options!.to as { node: number }).node, send) : send();
  };
  return new Proxy(engine, {
    get(target, name) {
      const value: unknown = name === "call" ? call : Reflect.get(target, name);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

async function start(jobCount: number) {
  const { cluster, engine, stop } = runningBrokers();
  const gateways: Queues[] = [];
  const startGateway = (through: Engine = engine) => gateways[gateways.push(new Queues(through)) - 1]!;
  onTestFinished(async () => {
    await Promise.all(gateways.map((queues) => queues.close()));
    stop();
  });
  const [admin, queues, producer] = [new Admin(engine), startGateway(), new Producer(engine)];
  await admin.ensureTopic({ name: QUEUE, partitions: PARTITIONS, replicationFactor: 3, configs: {} });
  expect(new Set(engine.topic(QUEUE)!.partitions.map(({ leader }) => leader)).size).toBe(3);
  await queues.put(admin, QUEUE, { max_deliveries: 1, dead_letter_topic: null });
  const values = [...Array(jobCount).keys()];
  await Promise.all(
    values.map((value) =>
      producer.produce({ topic: QUEUE, partition: value % PARTITIONS, key: null, value: `${value}` }),
    ),
  );
  const untilCounts = (counts: object) =>
    vi.waitFor(async () => expect(await queues.describe(QUEUE)).toMatchObject(counts), UNTIL);
  return { cluster, engine, queues, values, startGateway, untilCounts };
}

test("QU23 a delivery counts only if its job has left the gateway, and the gateway has outlasted it", async () => {
  const { engine, queues, startGateway, untilCounts } = await start(3);
  const options = { ...optionsOf("w", 1_000), waitMs: 30_000 };
  // A worker crashes on this job, which has no second attempt.
  await queues.receive(QUEUE, options);
  const stopping = startGateway();
  await stopping.receive(QUEUE, options);
  await stopping.close();
  const aborted = new AbortController();
  const losing = intercepted(engine, async (_request, _node, send) => {
    const { body } = (await send()) as { body: { responses: { partitions: { acquiredRecords: [] }[] }[] } };
    if (body.responses.some(({ partitions }) => partitions.some((row) => row.acquiredRecords.length > 0)))
      aborted.abort();
    return { ok: false, reason: "disconnected" };
  });
  expect(await startGateway(losing).receive(QUEUE, { ...options, waitMs: 0, signal: aborted.signal })).toEqual([]);
  await untilCounts({ in_flight: 0 });
  expect(await queues.describe(QUEUE)).toMatchObject({ waiting: 2, failed: 1, failed_attempts: 1 });
});

test.for(["no fault", "a leader's crash", "a 0.6.0 broker"])(
  "QW4 QW5 two fast workers share the jobs, and run each once, with %s",
  async (fault) => {
    // A worker's pace must not depend on the machine's, so the gateways' clock follows the brokers' virtual one.
    const { cluster, engine, values, startGateway, untilCounts } = await start(300);
    const originMs = performance.now() - cluster.nowMs;
    vi.spyOn(performance, "now").mockImplementation(() => originMs + cluster.nowMs);
    const faulty = engine.topic(QUEUE)!.partitions[0]!.leader;
    const mixed = intercepted(engine, (request, node, send) => {
      const tag = { ...(tagJson(request, QUEUE_TAG) as object), isReserved: undefined };
      if (node === faulty) request.unknownTags = [jsonTag(QUEUE_TAG, tag)];
      return send();
    });
    const runs: { job: ReceivedJob; worker: string; isReserved: boolean }[] = [];
    const work = async (worker: string) => {
      const [queues, reserve] = [startGateway(fault === "a 0.6.0 broker" ? mixed : engine), new JobReserve()];
      const accepts: Promise<unknown>[] = [];
      while (runs.length < values.length) {
        const { jobs, isReserved } = await reserve.receive(queues, QUEUE, optionsOf(worker, 20_000));
        for (const job of jobs) {
          runs.push({ job, worker, isReserved });
          if (fault === "a leader's crash" && isReserved && cluster.nodes.get(faulty)!.alive) cluster.kill(faulty);
          const accept = [{ receipt: job.receipt, action: "accept" } as const];
          const gathered = reserve.beforeAcknowledging(accept) ?? Promise.resolve();
          accepts.push(gathered.then(() => queues.acknowledge(QUEUE, accept)));
        }
        await sleep(0);
      }
      reserve.end();
      for (const results of await Promise.all(accepts)) expect(results).toMatchObject([{ ok: true }]);
    };
    await Promise.all([work("a"), work("b")]);
    await untilCounts({ lag: 0 });
    await untilCounts({ accepted: values.length, failed_attempts: 0 });
    expect(runs.map(({ job }) => valueOf(job)).toSorted((a, b) => a - b)).toEqual(values);
    expect(new Set(runs.map(({ worker }) => worker)).size).toBe(2);
    const reservedAt = new Set(runs.flatMap(({ job, isReserved }) => (isReserved ? job.partition : [])));
    if (fault === "a 0.6.0 broker") expect(reservedAt).not.toContain(0);
    else expect(reservedAt.size).toBeGreaterThan(0);
  },
);
