/** Puts a node together: store, network, machines, listeners, HTTP. The only file that knows them all. */
import { randomBytes } from "node:crypto";
import { Broker, type BrokerConfig } from "@vitrine/broker";
import { randomUuid } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { embeddedEngine } from "@vitrine/engine/embedded";
import { TcpPeerNetwork } from "@vitrine/kafka-connections";
import { listen, type Listener, scramKeys } from "@vitrine/kafka-listener";
import { openSqliteLogStore } from "@vitrine/log-sqlite";
import { CheckThreads } from "./batch-checks/check-threads.ts";
import { schemaRefusal } from "./batch-checks/registered-schemas.ts";
import { type SchemaValues, schemaValuesOnDemand } from "@vitrine/schema-registry/on-demand";
import { type ClientListener, listenOnceRegistered } from "./client-listener.ts";
import type { NodeConfig } from "./config.ts";
import type { FrontDoor, HttpFaceParts } from "./http-face.ts";
import { type NodeJournal, openJournal } from "./journal.ts";
import { realClock, realRandom, realScheduler } from "./real-time.ts";
import { compileTopicRegex } from "./topic-regex.ts";

export interface NodeOptions {
  readonly config: NodeConfig;
  readonly secret: string;
  /** Where no gateway stands before this node. */
  readonly frontDoor?: FrontDoor;
  /** Once, when it serves. */
  onReady(): void;
  /** It cannot go on; the process must end. */
  onFatal(reason: string): void;
}

export interface RunningNode {
  stop(options: { handOver: boolean; withinMs: number }): Promise<void>;
  /** Cuts it from its peers, in both directions and without a word; clients reach it still. */
  isolate(on: boolean): void;
  /** Refuses what a full disk refuses, for so long; 0 ends it. */
  playFullDisk(forMs: number): void;
}

export type NodeStart =
  | { readonly ok: true; readonly node: RunningNode }
  | { readonly ok: false; readonly sentence: string };

type LogStore = Awaited<ReturnType<typeof openSqliteLogStore>>;

const READY_CHECK_MS = 5;

export async function startNode(options: NodeOptions): Promise<NodeStart> {
  const { config, secret } = options;
  const journal = openJournal({ file: config.logFile, level: config.logLevel, node: config.nodeId });
  for (const name of config.unknown)
    journal.write(
      "warn",
      `there is no setting ${name}: it changes nothing; GET /brokers/N/config lists those there are`,
    );
  // The HTTP face is most of what a node has to load: that goes on while the storage thread opens the files. Controllers do without.
  const httpFace = config.listen.http ? import("./http-face.ts") : null;
  const opened = await openStore(config, journal);
  if (!opened.ok) return opened;
  const { store } = opened;
  const network = new TcpPeerNetwork({
    clientId: `node-${config.nodeId}`,
    auth: { user: `node-${config.nodeId}`, secret },
    allocate: (sizeBytes) => store.allocate(sizeBytes),
    journal: journal.write,
  });
  const random = realRandom();
  let ownEngine: Engine | null = null;
  /** Of the HTTP face, and of topics that demand schemas: most controllers have neither. */
  const engine = () => (ownEngine ??= embeddedEngine({ broker, peers: network, nowMs: () => realClock.nowMs() }));
  const schemas = schemaValuesOnDemand(engine);
  const batchChecks = new CheckThreads({
    allocate: (sizeBytes) => store.allocate(sizeBytes),
    journal: journal.write,
    schemaRefusal: async (rules, ids) => schemaRefusal(await schemas(), rules, ids),
  });
  const scheduler = realScheduler();
  const broker = new Broker({
    config: brokerConfig(config),
    clock: realClock,
    scheduler,
    network,
    store,
    random,
    journal: journal.write,
    scramKeys,
    compileTopicRegex,
    batchChecks,
    onFatal(reason) {
      journal.flush();
      options.onFatal(reason);
    },
  });
  const openHttpFace = (await httpFace)?.openHttpFace ?? null;
  const { frontDoor = null } = options;
  // A gateway looks for a broker's HTTP as soon as that has registered. Where there is none, election and registration go on while HTTP opens.
  const startsEarly = frontDoor !== null;
  const beforeHttp = () => (startsEarly ? broker.start() : undefined);
  const parts = { config, secret, broker, engine, schemas, store, journal, frontDoor, openHttpFace, beforeHttp };
  const faces = await openFaces(parts);
  if (!faces.ok) {
    network.close();
    // A running broker would take a closed store for a broken disk.
    scheduler.halt();
    await Promise.all([batchChecks.close(), store.close(-1)]);
    return faces;
  }
  if (!startsEarly) broker.start();
  const onReady = () => {
    journal.write("info", "ready");
    options.onReady();
  };
  void Promise.resolve(faces.faces.client?.opened).then(
    () => whenReady(broker, onReady),
    (error: unknown) => options.onFatal(reportListenError(config, journal, error)),
  );
  // The turn and the log directory end the node by themselves: what is thrown beside them is a timer's or a socket's (B59).
  process.on("uncaughtException", (error) => broker.errors.take("callback", "a timer or a socket", error));
  return { ok: true, node: runningNode({ broker, batchChecks, network, store, journal, faces: faces.faces }) };
}

function brokerConfig(config: NodeConfig): BrokerConfig {
  const { nodeId, clusterId, roles, voters, advertised, rack, properties } = config;
  const incarnationId = randomUuid({ nextUint32: () => randomBytes(4).readUInt32BE() });
  return { nodeId, clusterId, roles, voters, advertised, rack, incarnationId, properties };
}

async function openStore(
  config: NodeConfig,
  journal: NodeJournal,
): Promise<{ ok: true; store: LogStore } | { ok: false; sentence: string }> {
  try {
    return {
      ok: true,
      store: await openSqliteLogStore({
        dir: config.dataDir,
        durability: config.durability,
        ephemeral: config.ephemeral,
        journal: journal.write,
      }),
    };
  } catch (error) {
    journal.write("error", "the log directory cannot be opened", { error: String(error) });
    journal.flush();
    return {
      ok: false,
      sentence: `The data of node ${config.nodeId} in ${config.dataDir} cannot be opened: ${messageOf(error)}`,
    };
  }
}

interface FaceParts {
  readonly config: NodeConfig;
  readonly secret: string;
  readonly broker: Broker;
  readonly engine: () => Engine;
  readonly schemas: () => Promise<SchemaValues>;
  readonly store: LogStore;
  readonly journal: NodeJournal;
  readonly frontDoor: FrontDoor | null;
  /** Called when the peer listener is open. */
  readonly beforeHttp: () => void;
  /** null where the node has no HTTP face. */
  readonly openHttpFace: ((parts: HttpFaceParts) => Promise<() => Promise<void>>) | null;
}

interface Faces {
  readonly peer: Listener;
  readonly client: ClientListener | null;
  readonly closeHttp: () => Promise<void>;
}

async function openFaces(parts: FaceParts): Promise<{ ok: true; faces: Faces } | { ok: false; sentence: string }> {
  const { config, secret, broker, store, journal } = parts;
  const requestBytesMax = config.properties.get("socket.request.max.bytes");
  const common = {
    handler: broker,
    journal: journal.write,
    shouldPauseProduce: () => broker.isOverloaded,
    allocate: (sizeBytes: number) => store.allocate(sizeBytes),
    limits: requestBytesMax === undefined ? {} : { frameBytesMax: Number(requestBytesMax) },
  };
  const opened: (Listener | ClientListener)[] = [];
  try {
    const peer = await listen({ ...common, ...config.listen.peer, listener: "peer", secret });
    opened.push(peer);
    const client = config.listen.client
      ? await listenOnceRegistered(broker, {
          ...common,
          ...config.listen.client,
          listener: "client",
          admission: broker.connections,
        })
      : null;
    if (client) opened.push(client);
    const { openHttpFace, beforeHttp } = parts;
    beforeHttp();
    const { http: address } = config.listen;
    const connections = () => opened.reduce((sum, listener) => sum + listener.connectionCount, 0);
    const clients = () => client?.clients() ?? [];
    const closeHttp =
      address && openHttpFace ? await openHttpFace({ ...parts, address, connections, clients }) : async () => {};
    return { ok: true, faces: { peer, client, closeHttp } };
  } catch (error) {
    await Promise.all(opened.map((listener) => listener.close()));
    return { ok: false, sentence: reportListenError(config, journal, error) };
  }
}

/** Logs the error and returns its message. */
function reportListenError(config: NodeConfig, journal: NodeJournal, error: unknown): string {
  const message = `Node ${config.nodeId} cannot listen: ${messageOf(error)}; stop the process that has the port, or move the block with --port P.`;
  journal.write("error", message);
  journal.flush();
  return message;
}

/** Readiness has no event of its own yet; a look costs nothing. */
function whenReady(broker: Broker, onReady: () => void): void {
  const timer = setInterval(() => {
    if (!broker.isReady) return;
    clearInterval(timer);
    onReady();
  }, READY_CHECK_MS);
}

function runningNode(parts: {
  broker: Broker;
  batchChecks: CheckThreads;
  network: TcpPeerNetwork;
  store: LogStore;
  journal: NodeJournal;
  faces: Faces;
}): RunningNode {
  const { broker, batchChecks, network, store, journal, faces } = parts;
  return {
    async stop({ handOver, withinMs }) {
      journal.write("info", handOver ? "stopping: handing leadership over" : "stopping");
      if (handOver) await new Promise<void>((resolve) => broker.stop(withinMs * 0.6, resolve));
      else broker.retire();
      await within(withinMs * 0.2, Promise.all([faces.closeHttp(), faces.client?.close(), faces.peer.close()]));
      network.close();
      await within(withinMs * 0.2, batchChecks.close());
      await within(withinMs * 0.8, store.close(broker.brokerEpoch));
      journal.write("info", "stopped");
      journal.flush();
    },
    isolate(on) {
      journal.write("warn", on ? "isolated: cut from its peers" : "rejoined: the cut is healed");
      faces.peer.isolate(on);
      network.isolate(on);
    },
    playFullDisk: (forMs) => store.playFullDisk(forMs),
  };
}

/** Waits, but not for ever: connections of others cannot hold up the end. */
async function within(ms: number, work: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([work, new Promise((resolve) => (timer = setTimeout(resolve, ms)))]);
  clearTimeout(timer);
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
