/** The systems that deliver records to browsers, behind one interface and with the same minimal WebSocket client. */
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { get } from "node:http";
import { join } from "node:path";
import { WS_SUBPROTOCOL } from "@vitrine/api";
import { connect } from "@vitrine/live-client/browser";
import { WebSocket } from "ws";
import { type RunningCluster, waitFor } from "../../fixtures/cluster/cluster.ts";
import { freePorts } from "../../fixtures/system/free-ports.ts";
import { installed } from "../../fixtures/manual/installed.ts";
import { dataDirectory, startServer } from "../../fixtures/connect/other-servers.ts";
import { childrenOf, gatewayPid } from "../../fixtures/system/process-memory.ts";
import { createTopic } from "../../fixtures/cluster/topics.ts";
import { type System, SYSTEMS } from "./shapes.ts";

export type OnText = (text: string) => void;
export type Close = () => void;

export interface Feed extends AsyncDisposable {
  readonly system: System;
  /** All server processes. */
  readonly pids: readonly number[];
  /** The process that holds the connections. */
  readonly edgePid: number;
  /** Opens a connection, and resolves once the server has confirmed the subscription. */
  subscribe(key: string | undefined, onText: OnText): Promise<Close>;
  publish(key: string | undefined, text: string): Promise<unknown> | void;
}

export const TOPIC = "feed";

export const findNats = () => installed("nats-server", ["/usr/sbin"]);

export const clusterPids = ({ ready }: RunningCluster) => [ready.pid, ...childrenOf(ready.pid).map(({ pid }) => pid)];

export async function natsFeed(program: string): Promise<Feed> {
  const [port, clientPort] = await freePorts(2);
  const dataDir = dataDirectory("nats");
  const config = join(dataDir, "nats.conf");
  writeFileSync(config, `listen: "127.0.0.1:${clientPort}"\nwebsocket { listen: "127.0.0.1:${port}", no_tls: true }\n`);
  const server = await startServer({ program, args: ["-c", config], dataDir }, port!);
  // Its WebSocket port opens before it accepts clients.
  const publisher = await waitFor(() => openNats(port!, "", () => {}), { what: "NATS to accept a client" });
  return {
    system: SYSTEMS.nats,
    pids: [server.pid],
    edgePid: server.pid,
    subscribe: (key, onText) => openNats(port!, `SUB ${key ?? TOPIC} 1\r\n`, onText).then(closerOf),
    publish: (key, text) => publisher.send(`PUB ${key ?? TOPIC} ${text.length}\r\n${text}\r\n`),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

export function openNats(port: number, commands: string, onText: OnText): Promise<WebSocket> {
  return openSocket(new WebSocket(`ws://127.0.0.1:${port}`), onText, {
    greeting: `CONNECT {"verbose":false,"headers":true}\r\n${commands}PING\r\n`,
    confirmation: "PONG",
    ping: "PING",
    pong: "PONG\r\n",
  });
}

/** The relay does not support keys. */
export async function relayFeed(): Promise<Feed> {
  const [port] = await freePorts(1);
  const args = [join(import.meta.dirname, "../ws-relay-main.ts"), String(port)];
  const server = await startServer({ program: process.execPath, args, dataDir: dataDirectory("ws-relay") }, port!);
  const open = async (onText: OnText) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}`).on("message", (data: Buffer) => onText(data.toString()));
    await once(socket, "open");
    return socket;
  };
  const publisher = await open(() => {});
  return {
    system: SYSTEMS.relay,
    pids: [server.pid],
    edgePid: server.pid,
    subscribe: (_key, onText) => open(onText).then(closerOf),
    publish: (_key, text) => publisher.send(text),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

export async function vitrineFeed(cluster: RunningCluster): Promise<Feed> {
  await createTopic(cluster, TOPIC, { partitions: 1, replication: cluster.ready.brokers.length });
  const publisher = connect(cluster.url);
  const url = new URL("/v1/ws", cluster.url.replace(/^http/, "ws")).href;
  return {
    system: SYSTEMS.vitrine,
    pids: clusterPids(cluster),
    edgePid: gatewayPid(cluster),
    subscribe: (key, onText) =>
      openSocket(new WebSocket(url, WS_SUBPROTOCOL), onText, {
        greeting: JSON.stringify([
          { t: "hello" },
          { t: "sub", id: 1, topics: [TOPIC], credit: "auto", filter: key && { key } },
        ]),
        confirmation: '"subbed"',
        ping: '"ping"',
        pong: '{"t":"pong","ts":0}',
      }).then(closerOf),
    publish: (key, value) => publisher.produce(TOPIC, { key: key ?? null, value }),
    [Symbol.asyncDispose]: async () => publisher.close(),
  };
}

/** This feed does not support keys. */
export async function sseFeed(cluster: RunningCluster): Promise<Feed> {
  const url = new URL(`/topics/${TOPIC}/records`, cluster.url);
  const subscribe: Feed["subscribe"] = (_key, onText) =>
    new Promise((resolve, reject) => {
      const request = get(url, { agent: false, headers: { accept: "text/event-stream" } }, (response) => {
        let rest = "";
        response.on("error", reject).on("end", () => reject(new Error(`${url.href} ended without a subscription`)));
        response.on("data", (chunk: Buffer) => {
          const text = rest + chunk.toString();
          const end = text.lastIndexOf("\n") + 1;
          rest = text.slice(end);
          if (text.includes("event: subbed")) resolve(() => request.destroy());
          onText(text.slice(0, end));
        });
      }).on("error", reject);
    });
  return { ...(await vitrineFeed(cluster)), system: SYSTEMS.sse, subscribe };
}

type Protocol = Readonly<Record<"greeting" | "confirmation" | "ping" | "pong", string>>;

function openSocket(socket: WebSocket, onText: OnText, protocol: Protocol): Promise<WebSocket> {
  return new Promise((resolve, reject) => {
    let isConfirmed = false;
    socket.on("error", reject).on("open", () => socket.send(protocol.greeting));
    socket.on("close", (code) => isConfirmed || reject(new Error(`${socket.url} closed with code ${code}`)));
    socket.on("message", (data: Buffer) => {
      const text = data.toString();
      if (text.includes(protocol.ping)) socket.send(protocol.pong);
      if (isConfirmed) return onText(text);
      isConfirmed = text.includes(protocol.confirmation);
      if (isConfirmed) resolve(socket);
      else if (text.includes('"error"')) reject(new Error(`${socket.url} rejected the subscription: ${text}`));
    });
  });
}

export function closerOf(socket: WebSocket): Close {
  return () => socket.terminate();
}
