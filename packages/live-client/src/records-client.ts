/** The part of the browser client that every page needs: subscriptions, history and writes. */
import { clientProblem, type Problem } from "@vitrine/api";
import { baseUrlOf, checkAbsolute } from "./base-url.ts";
import type {
  ConnectOptions,
  ConsumerRecord,
  Gap,
  OnRecords,
  RecordsClient,
  SubscribeOptions,
  Subscription,
} from "./browser-types.ts";
import {
  ACTIVITY,
  type ClientActivity,
  DEFERRED,
  OBSERVER,
  type Observer,
  type ScopeChange,
  STATE,
  WITH_SCHEMA,
} from "./client-activity.ts";
import { definedFields } from "./defined-fields.ts";
import { signalReporter, STARTING } from "./freshness.ts";
import { readHistory, readLatest } from "./history.ts";
import { HttpCalls } from "./http-calls.ts";
import { LiveSocket } from "./live-socket.ts";
import type { RecordsEvent } from "./live-types.ts";
import { notifyAll } from "./notify-listeners.ts";
import { logProblem, type ProblemError, unhandledGap } from "./problem-error.ts";
import { Producer } from "./produce/producer.ts";
import { writeOf } from "./produce-json.ts";
import { wireFilter, wireFormat, wireFrom } from "./subscribe-options.ts";
import { consumerRecordOf } from "./tail-record.ts";
import { TokenSource } from "./token-source.ts";
import { WaitingSubscription } from "./waiting-subscription.ts";
import { checkOptions, SELECTION } from "./known-options.ts";

const HANDLERS = {
  onStart: 1,
  onCaughtUp: 1,
  onCurrent: 1,
  onStaleReason: 1,
  onGap: 1,
  onReset: 1,
  onError: 1,
} as const;

interface Watch {
  restart(): void;
  fail(problem: Problem): void;
  close(): void;
}

export interface OpenedClient {
  readonly client: RecordsClient;
  /** Restarts it when the user changes, and fails it when the server rejects the connection. The result closes it. */
  readonly addWatch: (watch: Watch) => () => void;
  /** Connects at the first call. */
  readonly usedSocket: () => LiveSocket;
}

/** Throws a TypeError if the URL is invalid. */
export function openRecordsClient(address: string | undefined, given: ConnectOptions = {}): OpenedClient {
  checkOptions("connect", given, { token: 1, faults: 1 });
  const { token, faults } = given;
  const page = (globalThis as { location?: { readonly origin: string } }).location;
  const url = baseUrlOf("connect()", address ?? "/");
  const tokens = token === undefined ? undefined : new TokenSource(token);
  const socketOptions = () => ({ gateways: [url], client: "vitrine-browser", tokens, faults });
  const subscriptions = new Set<WaitingSubscription>();
  const watches = new Set<Watch>();
  let changes = { user: 0, lostKeys: 0, narrowed: 0, reconnect: 0 };
  const scopeChanged = (change: ScopeChange) => {
    changes = { ...changes, [change]: changes[change] + 1 };
    // A restart opens new subscriptions on the socket, but adds none here.
    if (change === "user" || change === "lostKeys")
      for (const subscription of subscriptions) subscription.restart(change === "lostKeys");
    if (change === "user") for (const watch of watches) watch.restart();
  };
  const socket = new LiveSocket(socketOptions(), { frame: (frame) => producer.onFrame(frame), scopeChanged });
  const http = new HttpCalls({ baseUrl: url, tokens, faults });
  const producer: Producer = new Producer(
    {
      post: async (topic, body) => http.produce(topic, body),
      socketOptions,
      heldFrom: (topic) => [...subscriptions].find((one) => one.holdsWrites(topic))?.number ?? Infinity,
    },
    socket,
  );
  warnIfUnreachable(socket, url, page?.origin);
  // Without a token callback, nothing can make the server accept this client later.
  const failIfRefused = () => {
    const { state, reason } = socket.status;
    if (state !== "refused" || socket.canRenew) return;
    const detail = `the server rejected the connection: ${reason}`;
    const problem = clientProblem("connection-refused", detail);
    notifyAll([...subscriptions, ...watches], (subscription) => subscription.fail(problem));
  };
  socket.onStatus(({ state, isUnauthorized }) => {
    if (isUnauthorized || state === "refused") scopeChanged("narrowed");
    failIfRefused();
    for (const subscription of subscriptions) subscription.reportFreshness();
  });
  const renewToken = async () => {
    const renewed = tokens?.renew(true);
    if (renewed) socket.reconnect();
    // A store can have records before the first `welcome`, which has no earlier user to compare with.
    if (renewed && socket.contactMs === 0) changes = { ...changes, user: changes.user + 1 };
    await renewed?.catch((error: unknown) => {
      // After a sign-out, the user's records must not stay on the page.
      scopeChanged("user");
      throw error;
    });
  };
  // Tabs share their cookies, so a sign-out in one applies to all.
  const tabs =
    page && socket.canRenew && "BroadcastChannel" in globalThis
      ? new BroadcastChannel(`vitrine token ${url}`)
      : undefined;
  // Under jsdom it is Node's channel, which would keep the process alive.
  (tabs as { unref?(): void } | undefined)?.unref?.();
  tabs?.addEventListener("message", () => void renewToken().catch(() => {}));
  const usedHttp = () => {
    checkAbsolute(url);
    return http;
  };
  const usedSocket = () => {
    checkAbsolute(url);
    if (socket.status.state === "idle") socket.start();
    return socket;
  };

  const subscribe = <Value>(topics: readonly string[], onRecords: OnRecords<Value>, options: SubscribeOptions) => {
    // The earlier records of a key that was just granted were never owed to the page (PC19).
    const failAtGap = (gap: Gap): void => {
      if (gap.reason !== "granted") subscription.fail(unhandledGap(gap));
    };
    const { partitions, onStart, onCaughtUp, onGap = failAtGap, onReset, onError = logProblem } = options;
    const observer = (options as { readonly [OBSERVER]?: Observer })[OBSERVER];
    const from = wireFrom(topics, options);
    const request = {
      topics,
      from,
      isForPage: true as const,
      wantsProgress: Boolean(options.onCurrent ?? options.onStaleReason),
      ...definedFields({ partitions, filter: wireFilter(options), valueFormat: wireFormat(options) }),
    };
    // A store has checked its own.
    if (!observer) checkOptions("subscribe", options, { ...SELECTION, from: 1, ...HANDLERS });
    const subscription: WaitingSubscription = new WaitingSubscription(usedSocket(), request, {
      records: recordsHandler(onRecords, (batch) => subscription.cursor(batch.topic, batch)),
      failed: onError,
      observer,
      ...definedFields({ started: onStart, caughtUp: onCaughtUp, gap: onGap, reset: onReset }),
      freshness: signalReporter(options),
      released: () => producer.wake(),
      closed() {
        subscriptions.delete(subscription);
        producer.wake();
      },
    });
    subscriptions.add(subscription);
    queueMicrotask(failIfRefused);
    return subscription;
  };

  const client: RecordsClient & { [ACTIVITY](): ClientActivity } = {
    url,
    [ACTIVITY]: () => ({ changes, contactMs: socket.contactMs }),
    subscribe(topics, onRecords, options = {}): Subscription {
      const names = listOf(topics);
      let subscription: WaitingSubscription | undefined;
      let isClosed = false;
      try {
        subscription = subscribe(names, onRecords, options);
      } catch (error) {
        const { problem } = error as Partial<ProblemError>;
        if (problem === undefined) throw error;
        queueMicrotask(() => {
          if (isClosed) return;
          signalReporter(options)({ ...STARTING, status: "error" });
          (options.onError ?? logProblem)(problem);
        });
      }
      return {
        pause: () => subscription?.setPaused(true),
        resume: () => subscription?.setPaused(false),
        close() {
          isClosed = true;
          subscription?.close();
        },
        cursor: (topic = names[0] ?? "") => subscription?.cursor(topic) ?? null,
      };
    },
    history: async (topic, options = {}) => readHistory(usedHttp(), socket, topic, options),
    latest: async (topic, options = {}) => readLatest(usedHttp(), socket, topic, options),
    async produce(topic, records, options?: object) {
      // A condition in a third argument would be lost. The server rejects an unknown field of a record.
      checkOptions("produce", options, {});
      const write = writeOf(records);
      usedSocket();
      return producer.write(topic, write, {
        isDeferred: DEFERRED in records,
        hasSchema: WITH_SCHEMA in records,
        isState: STATE in records,
      });
    },
    async renewToken() {
      if (socket.status.state !== "stopped") tabs?.postMessage(null);
      return renewToken();
    },
    onStatus(listener) {
      listener(usedSocket().pageStatus);
      return socket.onStatus(() => listener(socket.pageStatus));
    },
    close() {
      tabs?.close();
      socket.stop();
      for (const subscription of subscriptions) subscription.close();
    },
  };
  const addWatch = (watch: Watch) => {
    watches.add(watch);
    queueMicrotask(failIfRefused);
    return () => {
      if (watches.delete(watch)) watch.close();
    };
  };
  return { client, addWatch, usedSocket };
}

/** Browsers hide why a connection failed, so this logs the likely causes once. */
function warnIfUnreachable(socket: LiveSocket, url: string, origin: string | undefined): void {
  const stop = socket.onStatus(({ state, attempt, isUnauthorized }) => {
    if (state === "live") stop();
    // By then a proxy that only blocks WebSockets has been recognized.
    if (state !== "waiting" || isUnauthorized || attempt < 4) return;
    stop();
    const allow =
      origin === undefined || url.startsWith(origin) ? "" : `, and was it started with --allow-origin ${origin}`;
    const trust = url.startsWith("https") ? " with a trusted certificate" : "";
    console.warn(`Vitrine cannot be reached at ${url}; retrying. Is it running${trust}${allow}?`);
  });
}

export function listOf(topics: string | readonly string[]): readonly string[] {
  return typeof topics === "string" ? [topics] : topics;
}

export function recordsHandler<Value>(
  onRecords: OnRecords<Value>,
  cursorAfter: (batch: RecordsEvent) => string | null,
) {
  return (batch: RecordsEvent) => {
    const { topic, partition, records } = batch;
    // A filter may remove every record, leaving only the next position.
    if (records.length === 0) return undefined;
    const parsed = records.map((record) => consumerRecordOf(topic, partition, record) as ConsumerRecord<Value>);
    return onRecords(parsed, { cursor: cursorAfter(batch) });
  };
}
