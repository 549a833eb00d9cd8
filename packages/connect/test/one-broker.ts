/** A complete broker in a test's process, with real groups and logs, but without a disk. */
import { Broker, type PeerNetwork, type Scheduler } from "@vitrine/broker";
import { type Random, randomUuid, seededRandom, ANONYMOUS } from "@vitrine/core";
import type { SharedEngine } from "@vitrine/kafka-client/engine";
import { embeddedEngine } from "@vitrine/broker/embedded-engine";
import { type Listener, listen } from "@vitrine/broker/listener";
import { Admin, Producer } from "@vitrine/kafka-client";
import { recordFormat, ApiKey, newDescribeClusterRequest } from "@vitrine/protocol";
import { type DurableState, MemoryLogStore } from "@vitrine/storage/log";
import { scramKeys } from "../../security/src/authentication/passwords.ts";

const ALONE: PeerNetwork = {
  setEndpoints: () => undefined,
  request: (_to, _connectionKind, _request, _timeoutMs, onResult) => onResult({ ok: false, reason: "refused" }),
  probe: () => undefined,
  onPeerEvent: () => undefined,
};

/** It differs from the broker count, and from the partitions and epochs that most tests reach. */
export const BROKER_ID = 7;

/** Settings that save the time to create and load 50 partitions of each coordinator's topic. */
export const FEW_COORDINATORS = {
  "offsets.topic.num.partitions": "2",
  "transaction.state.log.num.partitions": "2",
  "share.coordinator.state.topic.num.partitions": "2",
};

export interface OneBroker {
  readonly broker: Broker;
  readonly engine: SharedEngine;
  /** Writes values as JSON, and texts as they are. */
  write(topic: string, records: readonly TestValue[]): Promise<void>;
  /** Sends a request on a connection with this client software. The result closes the connection. */
  connectAs(name: string, version: string): Promise<() => void>;
  stop(): Promise<void>;
  /** Stops the broker, and starts another one with its logs. */
  restart(): Promise<OneBroker>;
}

export interface TestValue {
  readonly key?: string;
  readonly value: unknown;
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array }[];
}

export function startBroker(settings: Readonly<Record<string, string>> = {}): Promise<OneBroker> {
  return start(settings, seededRandom(5));
}

export function startEphemeralBroker(settings: Readonly<Record<string, string>> = {}): Promise<OneBroker> {
  return start(settings, seededRandom(5), undefined, 1, true);
}

/** For code that opens its own connection. */
export async function startListeningBroker(
  settings: Readonly<Record<string, string>> = {},
): Promise<Pick<OneBroker, "engine" | "write" | "stop"> & { listener: Listener }> {
  const listener: Listener = await listen({
    listener: "client",
    name: "CLIENT",
    host: "127.0.0.1",
    port: 0,
    handler: { submit: (...request) => one.broker.submit(...request) },
  });
  const one = await start(settings, seededRandom(5), undefined, listener.port);
  return { ...one, listener, stop: () => listener.close().then(() => one.stop()) };
}

async function start(
  settings: Readonly<Record<string, string>>,
  random: Random,
  disk?: DurableState,
  port = 1,
  ephemeral = false,
): Promise<OneBroker> {
  const nowMs = () => performance.now();
  const at = { host: "127.0.0.1", port };
  const store = new MemoryLogStore(disk ?? randomUuid(random), {
    format: recordFormat,
    auto: (run) => void setImmediate(run),
  });
  const broker = new Broker({
    config: {
      nodeId: BROKER_ID,
      clusterId: "ConnectClusterOfTests0",
      roles: { broker: true, controller: true },
      voters: [{ nodeId: BROKER_ID, ...at }],
      advertised: { clients: [{ name: "CLIENT", ...at }], peer: at, http: null },
      rack: null,
      ephemeral,
      incarnationId: randomUuid(random),
      properties: new Map([
        ["group.initial.rebalance.delay.ms", "0"],
        ["group.min.session.timeout.ms", "1000"],
        ["min.insync.replicas", "1"],
        ...Object.entries(settings),
      ]),
    },
    clock: { nowMs, wallMs: () => Date.now() },
    scheduler: timers(),
    network: ALONE,
    store,
    random,
    compileTopicRegex: (regex) => ({ ok: true, matches: (name) => new RegExp(`^(?:${regex})$`).test(name) }),
    scramKeys,
    logger: () => undefined,
    onFatal(reason) {
      throw new Error(reason);
    },
  });
  const engine = embeddedEngine({ broker, peers: ALONE, nowMs });
  const producer = new Producer(engine);
  broker.start();
  const { promise, resolve } = Promise.withResolvers<void>();
  const stopLooking = engine.onMetadata(() => {
    if (engine.brokers().some(({ fenced }) => !fenced)) resolve();
  });
  await promise;
  stopLooking();
  const stop = () => new Promise<void>((stopped) => broker.stop(0, stopped));
  return {
    broker,
    engine,
    async write(name, records) {
      const topic = await new Admin(engine).ensureTopic({ name, partitions: 1, replicationFactor: 1, configs: {} });
      const made = records.map(({ key, value, headers = [] }) => ({
        key: key === undefined ? null : Buffer.from(key),
        value: value === null ? null : Buffer.from(typeof value === "string" ? value : JSON.stringify(value)),
        headers,
        timestampMs: Date.now(),
      }));
      const outcome = await producer.send({ topic, partition: 0, acks: "all", timeoutMs: 5_000 }, made);
      if (!outcome.ok) throw new Error(outcome.failure.message);
    },
    connectAs: (name, version) =>
      new Promise((connected) => {
        const request = {
          apiKey: ApiKey.DescribeCluster,
          apiVersion: 0,
          clientId: name,
          body: newDescribeClusterRequest(),
        };
        const listeners: (() => void)[] = [];
        const from = { listener: "client", connectionId: name, remote: "127.0.0.1:1", principal: ANONYMOUS } as const;
        const close = () => {
          for (const listener of listeners) listener();
        };
        broker.submit(
          request,
          { ...from, software: () => ({ name, version }), onClosed: (listener) => listeners.push(listener) },
          () => connected(close),
        );
      }),
    stop,
    restart: () => stop().then(() => start(settings, random, store.disk.crash())),
  };
}

function timers(): Scheduler {
  let timer: NodeJS.Timeout | undefined;
  return {
    soon: (run) => void setImmediate(run),
    wakeAt(deadlineMs, run) {
      clearTimeout(timer);
      if (deadlineMs !== null) timer = setTimeout(run, Math.max(0, Math.ceil(deadlineMs - performance.now())));
    },
  };
}
