/** Real sessions whose messages are collected in place of a socket. They need a stopped clock. */
import { ContainedErrors } from "@vitrine/core";
import { UNSECURED } from "@vitrine/http-server";
import type { Engine } from "@vitrine/kafka-client/engine";
import { expect, onTestFinished, vi } from "vitest";
import { SharedLimit } from "../src/access/shared-limit.ts";
import { memberLimit } from "../src/groups/member-sessions.ts";
import type { MessageWriter } from "../src/live/message-writer.ts";
import { TailGate } from "../src/http/tail-gate.ts";
import { SharedTails } from "../src/reading/shared-tail/shared-tails.ts";
import { GroupMemberships } from "../src/reading/subscriptions/group-memberships.ts";
import { Session, type SessionHost } from "../src/reading/subscriptions/session.ts";
import type { Frame } from "./live-server.ts";
import { finish, settle, stopClock } from "./stopped-clock.ts";
import { TOPIC, TransactionalEngine } from "./transactional-engine.ts";
import { withoutSchemas } from "../src/schemas/topic-schemas.ts";

type ViewRequest = Parameters<SessionHost["live"]["subscribe"]>[0];

export const TIMING = { helloMs: 500, pingMs: 600_000, heartbeatMs: 200, reconnectMs: 0 };

export function sessionServer<Given extends Engine>(engine: Given) {
  const closing = new AbortController();
  const errors = new ContainedErrors({ nowMs: () => 0 });
  const tails = new SharedTails({ closing: closing.signal, errors });
  const memberSlots = memberLimit();
  /** Each view that was opened, with the calls of its subscription. */
  const views: (ViewRequest & { readonly calls: string[] })[] = [];
  const subscribe = (request: ViewRequest) => {
    const calls: string[] = [];
    views.push({ ...request, calls });
    const [begin, pause, resume, close] = ["begin", "pause", "resume", "close"].map((name) => () => calls.push(name));
    return { hz: request.hz ?? 1, begin, pause, resume, close };
  };
  const callerTails = { all: tails, identity: UNSECURED, scope: "", engine };
  const host = {
    engine,
    identity: UNSECURED,
    context: { engine, closing: closing.signal, schemas: null, schemasOf: withoutSchemas, tails: callerTails },
    live: { subscribe, isEventCursor: (text: string) => text === "run:1" },
    groups: new GroupMemberships(memberSlots),
    subscriptions: new SharedLimit(10_000, "too-many-subscriptions", "full"),
    gate: new TailGate(10, closing.signal),
    timing: TIMING,
    faults: null,
    countError: vi.fn<SessionHost["countError"]>(),
    closed: vi.fn<SessionHost["closed"]>(),
  };
  onTestFinished(async () => {
    await finish(host.groups.closeAll("the test is over"));
    const open = [tails.sharedReaders, tails.privateReaders, host.subscriptions.open, memberSlots.open];
    closing.abort();
    expect(open).toEqual([0, 0, 0, 0]);
    expect([...errors.counts].filter(([, count]) => count > 0)).toEqual([]);
  });
  const open = (own: Partial<SessionHost> = {}) => new SessionClient({ ...host, ...own } as unknown as SessionHost);
  const connect = (own: Partial<SessionHost> = {}, hello: { resume?: string } = {}) => {
    const client = open(own);
    client.session.receive([{ t: "hello", ...hello }]);
    client.take();
    return client;
  };
  return { engine, host, tails, views, memberSlots, open, connect };
}

/** A server on the memory engine, with `TOPIC` and one connection. */
export function memorySession(partitions = 1) {
  stopClock();
  const server = sessionServer(new TransactionalEngine());
  server.engine.create(TOPIC, partitions);
  return { ...server, client: server.connect() };
}

export class SessionClient {
  readonly session: Session;
  /** The messages that have not been taken. */
  readonly messages: string[] = [];
  readonly closeCodes: number[] = [];
  drain = () => {};
  readonly writer = {
    unsentBytes: 0,
    piledUpBytes: 0,
    roomBytes: Infinity,
    isOneWay: false,
    send: (text: string) => this.messages.push(text),
    sendBoth: (first: string, second: string) => this.messages.push(first, second),
    close: (code: number) => this.closeCodes.push(code),
    onDrain: (listener: () => void) => (this.drain = listener),
    destroy: vi.fn<() => void>(),
    showProgress: vi.fn<() => void>(),
    showClock: vi.fn<() => void>(),
  };

  constructor(host: SessionHost) {
    this.session = new Session(this.writer as unknown as MessageWriter, host);
    onTestFinished(() => this.session.end());
  }

  /** Sends one message, and takes the frames that arrive without any time passing. */
  async send(...frames: Record<string, unknown>[]): Promise<Frame[]> {
    this.session.receive(frames);
    return this.received();
  }

  async received(): Promise<Frame[]> {
    await settle();
    return this.take();
  }

  take(): Frame[] {
    return this.messages.splice(0).flatMap((text) => JSON.parse(text) as Frame | Frame[]);
  }
}

export const typesOf = (frames: readonly Frame[]) => frames.map(({ t }) => t);

/** The frames' records as partition:offset. */
export function recordsOf(frames: readonly Frame[]): string[] {
  return frames.flatMap(({ p, r = [] }) => (r as { o: number }[]).map(({ o }) => `${p as number}:${o}`));
}
