/** One application for each way to read. They use only public routes and the client, and report to their models. */
import { setTimeout as sleep } from "node:timers/promises";
import { formatCursor, parseCursor } from "@vitrine/api";
import { sseEvents } from "@vitrine/live-client";
import { connect, type ConsumerRecord, type Membership, type Problem } from "@vitrine/live-client/browser";
import { type Gap, PARTITIONS, type ReaderModel, type Topic, type Value } from "./model.ts";

export interface Environment {
  readonly url: string;
  readonly topic: Topic;
  readonly model: ReaderModel;
  readonly signal: AbortSignal;
  /** The time that the application spends on a batch. */
  readonly work: () => Promise<void>;
  readonly chance: () => boolean;
}

export interface Reader {
  /** Starts the application again, from its stored cursor or its group's offsets. */
  reload?(): void;
  setPaused?(isPaused: boolean): void;
  /** The number of the client's connection, or 0 while it has none. */
  connection?(): number;
}

interface Page<Next> {
  readonly records: ConsumerRecord<Value>[];
  readonly gaps?: Gap[];
  readonly next: Next;
}
type WireRecord = { readonly o: number; readonly v: Value };
type WireGap = Omit<Gap, "partition"> & { readonly p: number };

const RETRY_MS = 25;
/** How a bounded read reports deleted records. */
const GONE = 410;
/** A deleted topic or member, a rebalance, and a server that is stopping. */
const EXPECTED_STATUSES = new Set([404, 409, 503]);

const firstCursor = ({ incarnations }: Topic) => PARTITIONS.map((p) => `${p}:0~${incarnations[0]!.id}`);

function openClient({ url, signal }: Environment) {
  const client = connect(url);
  let [connections, isLive] = [0, false];
  client.onStatus(({ state }) => {
    if (state === "live" && !isLive) connections++;
    isLive = state === "live";
  });
  signal.addEventListener("abort", () => client.close());
  return { client, connection: () => (isLive ? connections : 0) };
}

/** An application that is closed during a batch has not processed it. */
function handlerOf({ model, work }: Environment, isOpen: () => boolean) {
  return async (records: readonly ConsumerRecord<Value>[]) => {
    await work();
    if (isOpen()) for (const record of records) model.record(record);
  };
}

export function subscriber(environment: Environment, key?: string): Reader {
  const { topic, model } = environment;
  const { client, connection } = openClient(environment);
  let from = firstCursor(topic).join();
  const subscribe = () => {
    const onRecords = handlerOf(environment, (): boolean => own === handle);
    const own = client.subscribe(topic.name, onRecords, {
      from,
      ...(key !== undefined && { filter: { key } }),
      onGap: (gap) => model.gap(gap),
      onError: ({ detail }) => model.violations.push(`${model.name} ended: ${detail}`),
    });
    return own;
  };
  let handle = subscribe();
  return {
    connection,
    setPaused: (isPaused) => (isPaused ? handle.pause() : handle.resume()),
    reload() {
      from = handle.cursor() ?? from;
      handle.close();
      handle = subscribe();
    },
  };
}

export function socketMember(environment: Environment, group: string): Reader {
  const { topic, model } = environment;
  const { client, connection } = openClient(environment);
  let handle: Membership;
  const join = () => {
    model.joined();
    const onRecords = handlerOf(environment, (): boolean => own === handle);
    const own = client.joinGroup(group, topic.name, onRecords, {
      member: "socket",
      onAssigned: (partitions) => model.assigned(partitions[topic.name] ?? []),
      onGap: (gap) => model.gap(gap),
      onError(problem) {
        checkProblem(model, problem);
        join();
      },
    });
    handle = own;
  };
  join();
  return {
    connection,
    setPaused: (isPaused) => (isPaused ? handle.pause() : handle.resume()),
    reload() {
      handle.close();
      join();
    },
  };
}

function checkProblem(model: ReaderModel, { status, detail }: Problem): void {
  if (!EXPECTED_STATUSES.has(status)) model.violations.push(`${model.name} got ${status}: ${detail}`);
}

class Rejected extends Error {}

async function request({ url, signal, model }: Environment, path: string, init?: RequestInit): Promise<Response> {
  // `fetch` leaves its listener on the signal.
  const response = await fetch(url + path, { ...init, signal: AbortSignal.any([signal]) });
  if (response.ok || response.status === GONE) return response;
  checkProblem(model, { ...((await response.json()) as Problem), status: response.status });
  throw new Rejected();
}

/** Runs `session` again whenever it ends, is rejected or loses its connection. */
function repeat({ signal, model }: Environment, session: () => Promise<void>): Reader {
  const run = async () => {
    while (!signal.aborted) {
      await session().catch((error: Error) => {
        const isExpected =
          signal.aborted || error instanceof Rejected || /^(fetch failed|terminated)$/.test(error.message);
        if (!isExpected) model.violations.push(`${model.name} threw ${error.stack}`);
      });
      await sleep(RETRY_MS);
    }
  };
  void run();
  return {};
}

export function sseTail(environment: Environment): Reader {
  const { topic, model, work } = environment;
  let lastId = firstCursor(topic).join();
  return repeat(environment, async () => {
    const headers = { accept: "text/event-stream", "last-event-id": lastId };
    const { body } = await request(environment, `/topics/${topic.name}/records`, { headers });
    for await (const { type, data, id } of sseEvents(body!)) {
      const event = JSON.parse(data) as WireGap & Problem & { r: WireRecord[] };
      lastId = id ?? lastId;
      if (type === "error") checkProblem(model, event);
      if (type === "gap") model.gap({ ...event, partition: event.p });
      if (type !== "records") continue;
      await work();
      for (const { o, v } of event.r) model.record({ partition: event.p, offset: o, value: v });
    }
  });
}

/** Lines have no cursor, so it resumes after its last record. A gap counts once a record has followed it. */
export function ndjsonTail(environment: Environment): Reader {
  const { topic, model, work } = environment;
  const last = PARTITIONS.map((partition): Value => ({ incarnation: 0, partition, offset: -1 }));
  return repeat(environment, async () => {
    const cursor = last.map((at) => `${at.partition}:${at.offset + 1}~${topic.incarnations[at.incarnation]!.id}`);
    const { body } = await request(environment, `/topics/${topic.name}/records?follow=1&cursor=${cursor.join()}`);
    const gaps = PARTITIONS.map((): WireGap[] => []);
    let rest = "";
    for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop()!;
      await work();
      for (const line of lines) {
        const { p, o, v, gap, error } = JSON.parse(line) as WireRecord & { p: number; gap?: WireGap; error?: Problem };
        if (error) checkProblem(model, error);
        else if (gap) gaps[gap.p]!.push(gap);
        else {
          for (const passed of gaps[p]!.splice(0)) model.gap({ ...passed, partition: p });
          model.record({ partition: p, offset: o, value: (last[p] = v) });
        }
      }
    }
  });
}

async function processPage({ model, work }: Environment, { gaps = [], records }: Page<unknown>): Promise<void> {
  await work();
  for (const gap of gaps) model.gap(gap);
  for (const record of records) model.record(record);
}

export function longPoll(environment: Environment): Reader {
  const { topic, model, chance } = environment;
  let cursor = firstCursor(topic).join();
  return repeat(environment, async () => {
    for (;;) {
      const path = `/topics/${topic.name}/records?wait=60s&limit=${chance() ? 3 : 500}&cursor=${cursor}`;
      const response = await request(environment, path);
      if (response.status === GONE) {
        const { partition, log_start: to } = (await response.json()) as { partition: number; log_start: number };
        const positions = new Map(parseCursor(cursor));
        const at = positions.get(partition)!;
        model.gap({ partition, from: at.offset, to, reason: "retention" });
        cursor = formatCursor(positions.set(partition, { ...at, offset: to, epoch: -1 }));
        continue;
      }
      const page = (await response.json()) as Page<string>;
      await processPage(environment, page);
      cursor = page.next;
    }
  });
}

/** After an error it joins again, because the response that it lost may have had records. */
export function restMember(environment: Environment, group: string): Reader {
  const { topic, model, chance } = environment;
  const members = `/groups/${group}/members`;
  const post = async (path: string, body: object) =>
    (await request(environment, path, { method: "POST", body: JSON.stringify(body) })).text();
  return repeat(environment, async () => {
    await post(members, { topics: [topic.name], member: "rest" });
    model.joined();
    for (let isFirst = true; ; isFirst = false) {
      const response = await request(environment, `${members}/rest/records?wait=60s&limit=${chance() ? 3 : 500}`);
      const page = (await response.json()) as Page<object> & { rebalanced: boolean };
      if (isFirst || page.rebalanced) model.assigned(PARTITIONS);
      await processPage(environment, page);
      await post(`${members}/rest/commit`, chance() ? page.next : {});
    }
  });
}
