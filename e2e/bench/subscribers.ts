/** The cost and delivery latency of WebSocket and SSE subscribers. */
import { request } from "node:http";
import { build } from "hdr-histogram-js";
import { LiveClient } from "../fixtures/live-client.ts";
import { startCluster } from "../fixtures/cluster.ts";
import { createTopic, produce } from "../fixtures/topics.ts";
import { addCpu } from "./cpu-seconds.ts";
import { CURVE_METHOD, measureCurve } from "./curve.ts";
import { type Bench, type BenchOptions, type Measured, rounded } from "./result.ts";

type Close = () => void;

interface Kind {
  readonly what: string;
  readonly points: readonly number[];
  readonly subscribe: (url: string, onText: (text: string) => void) => Promise<Close>;
}

/** WebSockets end at the bound of each process, which is 1,000. */
const KINDS: readonly Kind[] = [
  { what: "WebSocket subscribers", points: [0, 250, 1_000, 4_000], subscribe: overWebSocket },
  { what: "SSE subscribers", points: [0, 250, 1_000, 5_000], subscribe: overSse },
];
const AT_ONCE = 25;
const TOPIC = "news";
const NEWS_EVERY_MS = 1_000;

export const subscribers: Bench = {
  name: "subscribers",
  title: "Live subscribers",
  async run(options) {
    const measured: Measured[] = [];
    for (const kind of KINDS) measured.push(await measure(kind, options));
    return {
      method:
        "Each subscriber has its own connection, spread evenly over the gateway and the brokers, and follows a partition " +
        `that gets one record per second. Delivery runs from send to arrival. ${CURVE_METHOD}`,
      cpuSeconds: addCpu(measured.map(({ cpuSeconds }) => cpuSeconds)),
      rows: measured.flatMap(({ rows }, at) => (at === 0 ? rows : rows.slice(1))),
    };
  },
};

async function measure({ what, points, subscribe }: Kind, options: BenchOptions): Promise<Measured> {
  await using cluster = await startCluster();
  await createTopic(cluster, TOPIC);
  const faces = [cluster.url, ...cluster.ready.brokers.map(({ http }) => http)];
  const open: Close[] = [];
  let delivered = build();
  const onText = (text: string) => {
    const sentAtMs = /at-(\d+)/.exec(text)?.[1];
    if (sentAtMs !== undefined) delivered.recordValue(Math.max(0, Date.now() - Number(sentAtMs)));
  };
  const news = setInterval(() => void produce(cluster, TOPIC, `at-${Date.now()}`).catch(() => {}), NEWS_EVERY_MS);
  try {
    return await measureCurve(
      cluster,
      {
        points,
        what,
        async growTo(count) {
          while (open.length < count) {
            const more = Array.from({ length: Math.min(AT_ONCE, count - open.length) }, (_, i) =>
              subscribe(faces[(open.length + i) % faces.length]!, onText),
            );
            open.push(...(await Promise.all(more)));
          }
        },
        takeFigures() {
          const taken = delivered;
          delivered = build();
          if (taken.totalCount === 0) return { "delivery p50 ms": null, "delivery p99 ms": null };
          return {
            "delivery p50 ms": rounded(taken.getValueAtPercentile(50)),
            "delivery p99 ms": rounded(taken.getValueAtPercentile(99)),
          };
        },
      },
      options,
    );
  } finally {
    clearInterval(news);
    for (const close of open) close();
  }
}

async function overWebSocket(url: string, onText: (text: string) => void): Promise<Close> {
  const client = await LiveClient.open(url);
  client.send({ t: "sub", id: 1, topics: [TOPIC], credit: "auto" });
  await client.next("subbed");
  client.socket.removeAllListeners("message");
  client.socket.on("message", (data: Buffer) => {
    const text = data.toString();
    if (text.includes('"ping"')) client.send({ t: "pong", ts: Date.now() });
    else onText(text);
  });
  return () => client.terminate();
}

function overSse(base: string, onText: (text: string) => void): Promise<Close> {
  return new Promise((resolve, reject) => {
    const url = new URL(`/topics/${TOPIC}/records`, base);
    const asked = request(url, { agent: false, headers: { accept: "text/event-stream" } }, (answer) => {
      if (answer.statusCode !== 200) return reject(new Error(`a subscription request returned ${answer.statusCode}`));
      answer.on("data", (chunk: Buffer) => onText(chunk.toString()));
      answer.on("error", () => {});
      resolve(() => asked.destroy());
    });
    asked.on("error", reject);
    asked.end();
  });
}
