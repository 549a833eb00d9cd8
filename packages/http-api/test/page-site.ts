/** A secured server on a real broker, a network between it and the pages that a test can disturb, and a backend. */
import { once } from "node:events";
import { type AddressInfo, connect as connectTcp, createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { LiveCluster } from "@vitrine/monitoring/live-state";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { type Cluster, connect } from "@vitrine/live-client/browser";
import { onTestFinished } from "vitest";
import { afterFile } from "../../../e2e/tools/runner/file-cleanup.ts";
import { startBroker } from "../../connect/test/one-broker.ts";
import { createHttpServer, liveEndpoints, type LiveEndpointsOptions } from "../src/index.ts";
import { memoryAccounts, memorySecurity } from "./memory-accounts.ts";

export type Site = Awaited<ReturnType<typeof startSite>>;

export async function startSite(options: LiveEndpointsOptions = {}, allowedOrigins: readonly string[] = []) {
  const node = await startBroker();
  const { engine } = node;
  const live = new LiveCluster({ engine, version: "1", run: "r" });
  live.start({ ticks: false });
  const { accounts, local } = memoryAccounts();
  const app = await createHttpServer({
    cluster: sharedCluster(engine),
    security: memorySecurity(accounts, { local }),
    role: "gateway",
    guard: { clusterId: engine.clusterId, token: null, allowedOrigins },
    live: liveEndpoints(live, options),
  });
  const url = await app.listen({ port: 0, host: "127.0.0.1" });
  afterFile(async () => {
    live.stop();
    app.server.closeAllConnections();
    await app.close();
    await node.stop();
  });
  const headers = { authorization: `Basic ${btoa("admin:admin-password")}` };
  const admin = async <Result>(method: string, path: string, body?: object): Promise<Result> => {
    const response = await fetch(url + path, { method, headers, ...(body && { body: JSON.stringify(body) }) });
    if (!response.ok) throw new Error(await response.text());
    return (response.status === 204 ? null : await response.json()) as Result;
  };
  let topics = 0;
  return {
    url,
    app,
    engine,
    headers,
    admin,
    /** Its records do not expire, so that stores may write to it. */
    async newTopic(partitions = 1): Promise<string> {
      const name = `topic-${++topics}`;
      await admin("PUT", `/topics/${name}`, { partitions, config: { "retention.ms": "-1" } });
      return name;
    },
    write: (topic: string, records: readonly object[]) => admin("POST", `/topics/${topic}/records`, records),
    /** A client behind its own network. `grant` returns the body for `POST /page-tokens`. Both end with the test. */
    async page(grant: () => object, { blocksWebSockets = false } = {}) {
      const network = new Network((app.server.address() as AddressInfo).port, blocksWebSockets);
      const tokens = { count: 0 };
      const token = () => {
        tokens.count++;
        return admin<{ token: string }>("POST", "/page-tokens", grant());
      };
      const client: Cluster = connect(await network.listen(), { token });
      onTestFinished(() => {
        client.close();
        network.close();
      });
      return { client, network, tokens };
    },
  };
}

/** A TCP relay. Chunks stay in order within each direction of a connection. */
export class Network {
  /** The server's port for new connections. They wait while it is pending. */
  port: number | Promise<number>;
  blocksWebSockets: boolean;
  /** Called for each chunk. */
  delayMs: () => number = () => 0;
  /** The speed of each connection toward the page. */
  responseBytesPerSecond = Infinity;
  /** Responses are lost, and the connections stay open. */
  dropsResponses = false;
  responseBytes = 0;
  readonly #sockets = new Set<Socket>();
  /** Connections to the server whose page has gone without notice. */
  readonly #abandoned = new WeakSet<Socket>();
  readonly #server;

  constructor(port: number, blocksWebSockets: boolean) {
    this.blocksWebSockets = blocksWebSockets;
    this.port = port;
    this.#server = createServer({ noDelay: true }, (page) => void this.#accept(page));
  }

  async #accept(page: Socket): Promise<void> {
    this.#sockets.add(page.on("error", () => {}));
    const server = connectTcp({ port: await this.port, host: "127.0.0.1", noDelay: true });
    void this.#relay(page, server, (chunk) => {
      if (this.blocksWebSockets && /^upgrade: websocket/im.test(chunk.toString())) throw new Error("blocked");
      return true;
    });
    void this.#relay(server, page, (chunk) => {
      this.responseBytes += chunk.length;
      return !this.dropsResponses;
    });
  }

  async listen(): Promise<string> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  dropConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** As after a change of network, the pages lose their connections and the server does not notice. */
  abandonConnections(): void {
    const { port } = this.#server.address() as AddressInfo;
    for (const socket of this.#sockets)
      if (socket.localPort === port) socket.destroy();
      else this.#abandoned.add(socket);
  }

  close(): void {
    this.#server.close();
    this.dropConnections();
  }

  async #write(to: Socket, chunk: Buffer): Promise<void> {
    const isToPage = to.localPort === (this.#server.address() as AddressInfo | null)?.port;
    let rest = chunk;
    while (isToPage && rest.length > 0 && this.responseBytesPerSecond < Infinity && !to.destroyed) {
      const part = rest.subarray(0, Math.ceil(this.responseBytesPerSecond / 20));
      await sleep((1_000 * part.length) / this.responseBytesPerSecond);
      to.write(part);
      rest = rest.subarray(part.length);
    }
    if (rest.length > 0) to.write(rest);
  }

  async #relay(from: Socket, to: Socket, passes: (chunk: Buffer) => boolean): Promise<void> {
    this.#sockets.add(from.on("error", () => {}));
    try {
      for await (const chunk of from as AsyncIterable<Buffer>) {
        const delayMs = this.delayMs();
        if (delayMs > 0) await sleep(delayMs);
        if (passes(chunk)) await this.#write(to, chunk);
      }
      to.end();
    } catch {
      if (!this.#abandoned.has(to)) to.destroy();
    }
    this.#sockets.delete(from);
  }
}
