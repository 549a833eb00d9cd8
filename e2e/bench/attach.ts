/** HTTP throughput and latency over an attached Apache Kafka, compared with a C client that connects directly. */
import { Readable } from "node:stream";
import { request } from "undici";
import { attachTo } from "../fixtures/cluster/attached.ts";
import { kafkaJars } from "../fixtures/kafka/kafka-jars.ts";
import { startKafka } from "../fixtures/kafka/kafka-peer.ts";
import { createTopic } from "../fixtures/cluster/topics.ts";
import { performanceTool } from "../references/native/performance-tool.ts";
import { cpuSecondsOf } from "./cpu-seconds.ts";
import { consume, pacing, produce } from "./kafka-client.ts";
import { RECORD_BYTES, type Shape } from "./kafka-shapes.ts";
import { median } from "./percentiles.ts";
import { type Bench, rounded, skipped } from "./result.ts";
import { streamLatency } from "./stream-latency.ts";

const ROUNDS = 5;
const WARM_UP_ROUNDS = 2;
/** Lets the brokers finish deferred work from the bulk load before latency is measured. */
const SETTLE_MS = 2_000;
const RECORDS = 1_000_000;
const STREAMS = 4;
const SHAPE: Shape = {
  name: "attach",
  title: "attach",
  kind: "produce",
  brokers: 3,
  partitions: 1,
  replication: 3,
  records: RECORDS,
  properties: { "linger.ms": "5" },
  acks: -1,
};
const RATE = 5_000;
const PACED: Shape = { ...SHAPE, kind: "latency", partitions: 6, records: 6 * RATE, properties: { "linger.ms": "1" } };

/** Rates are in records per second, and latencies in milliseconds. */
interface Round {
  readonly directWrite: number;
  readonly httpWrite: number;
  readonly directRead: number;
  readonly linesRead: number;
  readonly sseRead: number;
  readonly directP50: number;
  readonly httpP50: number;
  readonly directP99: number;
  readonly httpP99: number;
}

export const attach: Bench = {
  name: "attach",
  title: "HTTP over an attached Apache Kafka",
  async run(options) {
    const tool = await performanceTool((line) => options.log(line));
    const jars = kafkaJars();
    if (!tool.ok || !jars.ok) return skipped(tool.ok ? (jars.ok ? "" : jars.reason) : tool.reason, options);
    await using kafka = await startKafka(jars.classPath, { heap: "1g", productionJvm: true });
    const attached = await attachTo(kafka.bootstrapServers);
    const gatewayBefore = cpuSecondsOf(attached.process.pid!) ?? 0;
    const rate = await pacing(tool.path, PACED, RATE);
    const rounds: Round[] = [];
    try {
      for (let at = -WARM_UP_ROUNDS; at < (options.repeat ?? ROUNDS); at++) {
        const number = at + WARM_UP_ROUNDS;
        const [direct, overHttp, paced] = [`direct-${number}`, `http-${number}`, `paced-${number}`];
        for (const topic of [direct, overHttp]) await createTopic(attached, topic, { partitions: 1, replication: 3 });
        await createTopic(attached, paced, { partitions: PACED.partitions, replication: 3 });
        const load = { shape: SHAPE, bootstrapServers: kafka.bootstrapServers, topic: direct };
        const throughput = {
          directWrite: (await produce(tool.path, load)).recordsPerSecond,
          httpWrite: await writeOverHttp(attached.url, overHttp),
          directRead: (await consume(tool.path, load)).recordsPerSecond,
          linesRead: await readLines(attached.url, direct),
          sseRead: await readEvents(attached.url, direct),
        };
        await new Promise((next) => setTimeout(next, SETTLE_MS));
        const directUs = (await produce(tool.path, { ...load, topic: paced, shape: PACED, rate })).latencyUs!;
        const httpUs = await streamLatency({
          url: new URL(`/topics/${paced}/values?acks=all`, attached.url),
          line: LINE,
          records: PACED.records,
          ratePerSecond: RATE,
        });
        const round = {
          ...throughput,
          directP50: directUs.getValueAtPercentile(50) / 1_000,
          httpP50: httpUs.getValueAtPercentile(50) / 1_000,
          directP99: directUs.getValueAtPercentile(99) / 1_000,
          httpP99: httpUs.getValueAtPercentile(99) / 1_000,
        };
        const summary = JSON.stringify(round, (_key, value) => (typeof value === "number" ? rounded(value) : value));
        options.log(`  ${at < 0 ? "(warm-up) " : ""}${summary}`);
        if (at >= 0) rounds.push(round);
      }
      const of = (figure: (round: Round) => number) => rounded(median(rounds.map(figure)));
      const throughput = (shape: string, ours: keyof Round, theirs: keyof Round) => ({
        shape,
        figures: {
          "HTTP records/s": of((round) => round[ours]),
          "direct records/s": of((round) => round[theirs]),
          share: of((round) => round[ours] / round[theirs]),
        },
      });
      const latency = (shape: string, ours: keyof Round, theirs: keyof Round) => ({
        shape,
        figures: {
          "HTTP ms": of((round) => round[ours]),
          "direct ms": of((round) => round[theirs]),
          "added ms": of((round) => round[ours] - round[theirs]),
        },
      });
      return {
        method:
          `NDJSON through \`vitrine attach\` (${STREAMS} write streams, one read stream) against \`rdkafka_performance\` ` +
          `connected directly. Each round has ${RECORDS.toLocaleString("en-US")} records of ${RECORD_BYTES} bytes in one partition. ` +
          `Medians of ${rounds.length} rounds after ${WARM_UP_ROUNDS} warm-up rounds. Latency: one client, 6 partitions, ` +
          `${RATE.toLocaleString("en-US")} records/s; the direct client has linger.ms=1.`,
        cpuSeconds: {
          brokers: null,
          gateway: rounded((cpuSecondsOf(attached.process.pid!) ?? 0) - gatewayBefore),
          client: null,
        },
        rows: [
          throughput("write", "httpWrite", "directWrite"),
          throughput("read values as lines", "linesRead", "directRead"),
          throughput("read records as SSE", "sseRead", "directRead"),
          latency("write latency, p50", "httpP50", "directP50"),
          latency("write latency, p99", "httpP99", "directP99"),
        ],
      };
    } finally {
      await attached.stop();
    }
  },
};

const LINE = `"${"x".repeat(RECORD_BYTES - 2)}"\n`;
const LINES_AT_ONCE = 1_000;

async function writeOverHttp(url: string, topic: string): Promise<number> {
  const startedMs = performance.now();
  const lines = Buffer.from(LINE.repeat(LINES_AT_ONCE));
  const body = () => Readable.from(Array.from({ length: RECORDS / STREAMS / LINES_AT_ONCE }, () => lines));
  const headers = { "content-type": "application/x-ndjson", prefer: "return=minimal" };
  const responses = await Promise.all(
    Array.from({ length: STREAMS }, () =>
      request(new URL(`/topics/${topic}/values?acks=all`, url), { method: "POST", headers, body: body() }),
    ),
  );
  for (const { statusCode, body: response } of responses) {
    const text = await response.text();
    if (statusCode >= 300) throw new Error(`a stream request returned ${statusCode}: ${text.slice(0, 500)}`);
  }
  return (RECORDS * 1_000) / (performance.now() - startedMs);
}

async function readLines(url: string, topic: string): Promise<number> {
  let records = 0;
  return read(url, `${topic}/partitions/0/values?offset=earliest&follow=1`, "application/x-ndjson", (chunk) => {
    for (let at = chunk.indexOf(10); at !== -1; at = chunk.indexOf(10, at + 1)) records += 1;
    return records >= RECORDS;
  });
}

async function readEvents(url: string, topic: string): Promise<number> {
  const last = `"o":${RECORDS - 1},`;
  let rest = "";
  return read(url, `${topic}/partitions/0/records?offset=earliest`, "text/event-stream", (chunk) => {
    const isLast = chunk.includes(last) || (rest + chunk.toString("latin1", 0, last.length)).includes(last);
    rest = chunk.toString("latin1", Math.max(0, chunk.length - last.length));
    return isLast;
  });
}

/** Reads up to the last record, and returns records per second. */
async function read(url: string, path: string, accept: string, isLast: (chunk: Buffer) => boolean): Promise<number> {
  const startedMs = performance.now();
  const { body } = await request(new URL(`/topics/${path}`, url), { headers: { accept } });
  for await (const chunk of body as AsyncIterable<Buffer>) if (isLast(chunk)) break;
  return (RECORDS * 1_000) / (performance.now() - startedMs);
}
