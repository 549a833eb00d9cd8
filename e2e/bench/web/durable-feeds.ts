/** The systems of the one-record benchmark. Each fsyncs a record before it acknowledges or delivers it. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { Pool } from "undici";
import { WebSocket } from "ws";
import { startCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { dataDirectory, startServer } from "../../fixtures/connect/other-servers.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { RECORD_BYTES } from "./deliveries.ts";
import { type Close, closerOf, findNats, type OnText, openNats, TOPIC, vitrineFeed } from "./feeds.ts";
import { versionOf } from "./measure-feed.ts";

/** Resolves when the record is acknowledged. */
export type Produce = (text: string) => Promise<unknown>;

export interface DurableFeed {
  readonly name: string;
  readonly pids: readonly number[];
  /** By transport. */
  readonly producers: Readonly<Record<string, Produce>>;
  subscribe(onText: OnText): Promise<Close>;
}

export const CALLERS = 64;
const NATS_RESPONSE_MS = 10_000;
const NATS_TOO_OLD =
  "JetStream fsyncs only from nats-server 2.10; install it with `go install github.com/nats-io/nats-server/v2@latest`";

export async function plainFeed(stack: AsyncDisposableStack): Promise<DurableFeed> {
  const [port] = await freePorts(1);
  const dataDir = dataDirectory("sqlite-feed");
  const args = [join(import.meta.dirname, "sqlite-feed-main.ts"), String(port), join(dataDir, "log.db")];
  const server = stack.use(await startServer({ program: process.execPath, args, dataDir }, port!));
  const open = async (path: string, onText: OnText) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`).on("message", (data: Buffer) =>
      onText(data.toString()),
    );
    await once(socket, "open");
    return socket;
  };
  const unacknowledged: (() => void)[] = [];
  const producer = await open("/produce", () => unacknowledged.shift()!());
  return {
    name: "Plain server",
    pids: [server.pid],
    producers: {
      HTTP: poster(stack, `http://127.0.0.1:${port}`, "/values"),
      WebSocket(text) {
        producer.send(text);
        return new Promise<void>((resolve) => unacknowledged.push(resolve));
      },
    },
    subscribe: (onText) => open("/subscribe", onText).then(closerOf),
  };
}

export async function clusterFeed(stack: AsyncDisposableStack, brokers: number): Promise<DurableFeed> {
  const cluster = stack.use(await startCluster({ args: ["--brokers", String(brokers)] }));
  const feed = stack.use(await vitrineFeed(cluster));
  return {
    name: `Vitrine, ${brokers} broker${brokers === 1 ? "" : "s"}`,
    pids: feed.pids,
    producers: {
      HTTP: poster(stack, new URL(cluster.url).origin, `/topics/${TOPIC}/values`),
      WebSocket: (text) => feed.publish(undefined, text)!,
    },
    subscribe: (onText) => feed.subscribe(undefined, onText),
  };
}

export function findJetStream() {
  const nats = findNats();
  if (!nats.ok) return nats;
  const version = versionOf(nats.path);
  if (/^(?:[01]|2\.\d)\./.test(version)) return { ok: false, reason: `${NATS_TOO_OLD}, not ${version}` } as const;
  return { ...nats, version };
}

/** Three nodes with one replicated stream of these subjects. */
export async function startJetStream(stack: AsyncDisposableStack, program: string, subjects: readonly string[]) {
  const [clientPorts, socketPorts, routePorts] = chunksOfThree(await freePorts(9));
  const routes = routePorts!.map((port) => `"nats://127.0.0.1:${port}"`).join();
  const pids: number[] = [];
  for (const [node, port] of socketPorts!.entries()) {
    const dataDir = dataDirectory("jetstream");
    const lines = [
      `server_name: node${node}`,
      `listen: "127.0.0.1:${clientPorts![node]}"`,
      `websocket { listen: "127.0.0.1:${port}", no_tls: true }`,
      `jetstream { store_dir: "${dataDir}", sync_interval: always }`,
      `cluster { name: bench, listen: "127.0.0.1:${routePorts![node]}", routes: [${routes}] }`,
    ];
    writeFileSync(join(dataDir, "nats.conf"), `${lines.join("\n")}\n`);
    pids.push(stack.use(await startServer({ program, args: ["-c", "nats.conf"], dataDir }, port)).pid);
  }
  const request = await natsRequests(socketPorts![0]!);
  const stream = JSON.stringify({ name: TOPIC, subjects, storage: "file", num_replicas: 3 });
  // A request before the first election gets no response.
  const create = () => request(`$JS.API.STREAM.CREATE.${TOPIC}`, stream, { timeoutMs: 1_000 }).then(() => true);
  await waitFor(create, { what: "JetStream to create its stream", timeoutMs: 60_000 });
  return { pids, request, port: socketPorts![0]! };
}

export async function jetStreamFeed(stack: AsyncDisposableStack, program: string): Promise<DurableFeed> {
  const { pids, request, port } = await startJetStream(stack, program, [TOPIC]);
  let consumers = 0;
  return {
    name: "JetStream, 3 nodes",
    pids,
    producers: { WebSocket: (text) => request(TOPIC, text) },
    async subscribe(onText) {
      const subject = `out${++consumers}`;
      const socket = await openNats(port, `SUB ${subject} 1\r\n`, onText);
      const delivery = { deliver_subject: subject, deliver_policy: "new", ack_policy: "none" };
      const config = { ...delivery, mem_storage: true, num_replicas: 1 };
      await request(`$JS.API.CONSUMER.CREATE.${TOPIC}`, JSON.stringify({ stream_name: TOPIC, config }));
      return closerOf(socket);
    },
  };
}

const chunksOfThree = (ports: readonly number[]) => [0, 3, 6].map((from) => ports.slice(from, from + 3));

async function natsRequests(port: number) {
  const pending = new Map<string, (response: string) => void>();
  let [lastId, rest] = [0, ""];
  const onText = (text: string) => {
    let end = 0;
    rest += text;
    for (const match of rest.matchAll(/MSG reply\.(\d+) [^\r]*\r\n([^\r]*)\r\n/g)) {
      pending.get(match[1]!)?.(match[2]!);
      end = match.index + match[0].length;
    }
    rest = rest.slice(end);
  };
  const socket = await waitFor(() => openNats(port, "SUB reply.* 1\r\n", onText), { what: "NATS to accept a client" });
  return (subject: string, body: string, { timeoutMs = NATS_RESPONSE_MS, header = "" } = {}) =>
    new Promise<string>((resolve, reject) => {
      const id = String(++lastId);
      const settle = (response: string | null) => {
        clearTimeout(timer);
        pending.delete(id);
        if (response?.includes('"error"') === false) resolve(response);
        else reject(new Error(`${subject} failed: ${response ?? "no response"}`));
      };
      const timer = setTimeout(settle, timeoutMs, null);
      pending.set(id, settle);
      if (header === "") return socket.send(`PUB ${subject} reply.${id} ${body.length}\r\n${body}\r\n`);
      const head = `NATS/1.0\r\n${header}\r\n\r\n`;
      socket.send(`HPUB ${subject} reply.${id} ${head.length} ${head.length + body.length}\r\n${head}${body}\r\n`);
    });
}

/** Returns the writes per second of callers that each wait for their acknowledgement. */
export async function saturate(produce: Produce, callers: number, seconds: number): Promise<number> {
  const text = "x".repeat(RECORD_BYTES);
  const startMs = performance.now();
  let count = 0;
  const call = async () => {
    for (; performance.now() - startMs < seconds * 1000; count++) await produce(text);
  };
  await Promise.all(Array.from({ length: callers }, call));
  return (count * 1000) / (performance.now() - startMs);
}

function poster(stack: AsyncDisposableStack, origin: string, path: string): Produce {
  const pool = new Pool(origin, { connections: CALLERS });
  stack.defer(() => pool.destroy());
  return async (body) => {
    const response = await pool.request({ method: "POST", path, body });
    const text = await response.body.text();
    if (response.statusCode !== 201) throw new Error(`POST ${path} returned ${response.statusCode}: ${text}`);
  };
}
