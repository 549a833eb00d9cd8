import { baseUrlOf } from "./base-url.ts";
import type {
  Cluster,
  ConnectionStatus,
  ConnectOptions,
  ConsumerRecord,
  GroupState,
  OnRecords,
  OnTable,
  Problem,
  TopicState,
} from "./browser-types.ts";
import { definedFields } from "./defined-fields.ts";
import { HttpCalls } from "./http-calls.ts";
import { LiveSocket } from "./live-socket.ts";
import type { LiveStatus, RecordsEvent } from "./live-types.ts";
import { Producer } from "./produce/producer.ts";
import { envelopesJson } from "./produce-json.ts";
import type { TailRecord } from "./tail-record.ts";
import { TokenSource } from "./token-source.ts";
import { subscribeWaiting } from "./waiting-subscription.ts";
import { watchRows } from "./watch-rows.ts";
import { watchTable } from "./watch-table.ts";

/** Creates the browser client for a cluster URL. Throws a TypeError if the URL is invalid. */
export function openCluster(address: string | undefined, { token }: ConnectOptions = {}): Cluster {
  const page = (globalThis as { location?: { readonly origin: string } }).location;
  const url = baseUrlOf("connect()", address ?? page?.origin);
  const tokens = token === undefined ? undefined : new TokenSource(token);
  const socketOptions = () => ({ gateways: [url], client: "vitrine-browser", tokens });
  const socket = new LiveSocket(socketOptions(), (frame) => producer.onFrame(frame));
  const http = new HttpCalls({ baseUrl: url, tokens });
  const post = async (topic: string, body: string) => http.produce(topic, body);
  const producer: Producer = new Producer({ post, socketOptions }, socket.connection);
  const closed = new AbortController();
  warnIfUnreachable(socket, url, page?.origin);
  socket.start();
  return {
    url,
    subscribe(topics, onRecords, { from, partitions, filter, onCaughtUp, onGap, onError = logProblem } = {}) {
      const names = listOf(topics);
      const wanted = filter && definedFields({ key: filter.key, key_prefix: filter.keyPrefix });
      const handle = subscribeWaiting(
        socket,
        { topics: names, ...definedFields({ from, partitions, filter: wanted }) },
        {
          records: toRecordsHandler(onRecords),
          failed: onError,
          ...definedFields({ gap: onGap, caughtUp: onCaughtUp }),
        },
      );
      return {
        pause: () => handle.pause(),
        resume: () => handle.resume(),
        close: () => handle.close(),
        cursor: (topic = names[0] ?? "") => handle.cursors().get(topic) ?? null,
      };
    },
    joinGroup(group, topics, onRecords, { member, from, onAssigned, onGap, onError = logProblem } = {}) {
      const handle = socket.group(
        { group, topics: listOf(topics), ...definedFields({ member, from }) },
        {
          records: toRecordsHandler(onRecords),
          failed: onError,
          ...definedFields({ gap: onGap }),
          ...(onAssigned === undefined ? {} : { assigned: ({ partitions }) => onAssigned(partitions) }),
        },
      );
      return { pause: () => handle.pause(), resume: () => handle.resume(), close: () => handle.close() };
    },
    produce: async (topic, records) => producer.produce(topic, envelopesJson("produce", records)),
    watchTopics: (listener) => watchRows(socket, "topics", topicOf, listener),
    watchGroups: (listener) => watchRows(socket, "groups", groupOf, listener),
    watchTable(name, listener, { onError = logProblem, ...options } = {}) {
      const stopped = new AbortController();
      const signal = AbortSignal.any([stopped.signal, closed.signal]);
      const changes = `${url}/sql/tables/${encodeURIComponent(name)}/changes`;
      void watchTable(listener as OnTable<unknown>, { ...options, url: changes, tokens, onError, signal });
      return () => stopped.abort();
    },
    onStatus(listener) {
      listener(statusOf(socket.status));
      return socket.onStatus((status) => listener(statusOf(status)));
    },
    close() {
      closed.abort();
      socket.stop();
    },
  };
}

/** Browsers hide why a connection failed, so this logs the likely causes once. */
function warnIfUnreachable(socket: LiveSocket, url: string, origin: string | undefined): void {
  const stop = socket.onStatus(({ state, attempt, isUnauthorized }) => {
    if (state === "live") stop();
    if (state !== "waiting" || isUnauthorized || attempt < 2) return;
    stop();
    const allow =
      origin === undefined || url.startsWith(origin) ? "" : `, and was it started with --allow-origin ${origin}`;
    console.warn(`Vitrine cannot be reached at ${url}; retrying. Is it running${allow}?`);
  });
}

function listOf(topics: string | readonly string[]): readonly string[] {
  return typeof topics === "string" ? [topics] : topics;
}

function toRecordsHandler<Value>(onRecords: OnRecords<Value>) {
  return ({ topic, partition, records }: RecordsEvent) =>
    // A filter may remove every record, leaving only the next position.
    records.length === 0 ? undefined : onRecords(records.map((record) => recordOf<Value>(topic, partition, record)));
}

function recordOf<Value>(topic: string, partition: number, record: TailRecord): ConsumerRecord<Value> {
  const { offset, timestampMs, key, keyBase64, headers, value: text, encoding } = record;
  const value = (text !== null && encoding === "json" ? JSON.parse(text) : text) as Value;
  return { topic, partition, offset, timestampMs, key, keyBase64, headers, value, text, encoding };
}

function logProblem({ detail }: Problem): void {
  console.error(`Vitrine: ${detail}`);
}

function statusOf({ state, reason, isUnauthorized }: LiveStatus): ConnectionStatus {
  if (isUnauthorized && (state === "waiting" || state === "connecting")) return { state: "unauthorized", reason };
  return { state: state === "idle" ? "connecting" : state === "stopped" ? "closed" : state, reason };
}

function topicOf(cell: (column: string) => unknown): TopicState {
  return {
    name: cell("name") as string,
    partitions: cell("partitions") as number,
    replicationFactor: cell("rf") as number,
    records: cell("records") as number,
    sizeBytes: cell("size") as number,
    recordsPerSecond: cell("in_msgs") as number,
    internal: cell("internal") as boolean,
  };
}

function groupOf(cell: (column: string) => unknown): GroupState {
  return {
    id: cell("id") as string,
    state: cell("state") as string,
    members: cell("members") as number,
    topics: cell("topics") as readonly string[],
    lag: cell("lag") as number | null,
    verdict: cell("verdict_text") as string,
  };
}
