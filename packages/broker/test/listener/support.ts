import { connect, type Socket } from "node:net";
import { once } from "node:events";
import type { ApiRequest, PeerEvent, PeerNetwork, PeerResult, RequestContext, ConnectionKind } from "@vitrine/broker";
import {
  ApiKey,
  encodeRequest,
  newDescribeClusterRequest,
  newDescribeClusterResponse,
  newProduceRequest,
} from "@vitrine/protocol";
import { ClientConnection } from "@vitrine/kafka-connections";
import { listen, type Listener, type ListenerOptions, type ReplyBody } from "../../src/listener/index.ts";

/** A request as the handler received it, with its reply callback. */
export interface Seen {
  readonly request: ApiRequest;
  readonly from: RequestContext;
  readonly reply: (body: ReplyBody, muteMs?: number) => void;
}

/** A handler that passes its requests to the test. */
export class Inbox {
  readonly seen: Seen[] = [];
  #onSeen: (() => void)[] = [];
  /** If set, it is called with every request. */
  auto: ((seen: Seen) => void) | null = null;

  submit(request: ApiRequest, from: RequestContext, reply: Seen["reply"]): void {
    const seen = { request, from, reply };
    this.seen.push(seen);
    this.auto?.(seen);
    for (const wake of this.#onSeen.splice(0)) wake();
  }

  /** Waits until this many requests have arrived in total. */
  async count(count: number): Promise<Seen[]> {
    while (this.seen.length < count) await new Promise<void>((resolve) => this.#onSeen.push(resolve));
    return this.seen;
  }
}

export const cluster = (clusterId: string) => newDescribeClusterResponse({ clusterId });
export const clusterRequest = newDescribeClusterRequest();

/** A framed DescribeCluster request. */
export function requestFrame(correlationId: number, apiVersion = 0): Uint8Array {
  return encodeRequest({ apiKey: ApiKey.DescribeCluster, apiVersion, correlationId, clientId: "raw" }, clusterRequest);
}

export function produce(acks: number, bytes = 10) {
  const topicId = "AAAAAAAAAAAAAAAAAAAAAA" as ReturnType<typeof newProduceRequest>["topicData"][0]["topicId"];
  const partitionData = [{ index: 0, records: new Uint8Array(bytes) }];
  return newProduceRequest({ acks, topicData: [{ name: "t", topicId, partitionData }] });
}

/** Resources that a test opened, closed after the test. */
export class Opened {
  readonly #closers: (() => unknown)[] = [];
  readonly logger: string[] = [];
  #onLogged: (() => void)[] = [];

  async listen(options: Partial<ListenerOptions> & Pick<ListenerOptions, "handler">): Promise<Listener> {
    const listener = await listen({
      listener: "client",
      host: "127.0.0.1",
      port: 0,
      logger: (_level, message) => {
        this.logger.push(message);
        for (const wake of this.#onLogged.splice(0)) wake();
      },
      ...options,
    });
    this.#closers.push(() => listener.close());
    return listener;
  }

  async client(port: number, auth: { user: string; secret: string } | null = null): Promise<ClientConnection> {
    const client = await ClientConnection.open({ host: "127.0.0.1", port, auth });
    this.#closers.push(() => client.close());
    return client;
  }

  /** A bare socket, for bytes that no client would send. */
  async raw(port: number): Promise<Socket> {
    const socket = connect(port, "127.0.0.1");
    socket.on("error", () => {});
    this.#closers.push(() => socket.destroy());
    await once(socket, "connect");
    return socket;
  }

  network<T extends PeerNetwork & { close(): void }>(network: T): T {
    this.#closers.unshift(() => network.close());
    return network;
  }

  async expectLogged(pattern: RegExp): Promise<string> {
    for (;;) {
      const found = this.logger.find((message) => pattern.test(message));
      if (found !== undefined) return found;
      await new Promise<void>((resolve) => this.#onLogged.push(resolve));
    }
  }

  async close(): Promise<void> {
    for (const close of this.#closers.splice(0)) await close();
  }
}

/** Records a network's events in order, and lets a test wait for them. */
export class Events {
  readonly all: string[] = [];
  #onEvent: (() => void)[] = [];

  constructor(network: PeerNetwork) {
    network.onPeerEvent((event: PeerEvent) => {
      this.all.push(`${event.type} ${event.nodeId}`);
      for (const wake of this.#onEvent.splice(0)) wake();
    });
  }

  async until(...wanted: string[]): Promise<void> {
    while (!wanted.every((entry) => this.all.includes(entry)))
      await new Promise<void>((resolve) => this.#onEvent.push(resolve));
  }
}

/** A DescribeCluster request to a peer. */
export function callPeer(
  network: PeerNetwork,
  to: number,
  connectionKind: ConnectionKind = "control",
  timeoutMs = 30_000,
): Promise<PeerResult> {
  const request = { apiKey: ApiKey.DescribeCluster, apiVersion: 0, clientId: null, body: clusterRequest };
  return new Promise((resolve) => network.request(to, connectionKind, request, timeoutMs, resolve));
}
