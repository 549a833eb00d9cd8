/** Real record subscriptions on shared tails, with their frames collected in place of a socket. */
import type { KeyLimit } from "@vitrine/http-server";
import { formatCursor, mergeCursor, parseCursor } from "@vitrine/api";
import type { Cursor, Problem, SubRecordsFrame } from "@vitrine/api";
import { ContainedErrors } from "@vitrine/core";
import { sharedCluster } from "@vitrine/kafka-client/engine";
import { UNRESTRICTED } from "@vitrine/security";
import { expect, onTestFinished } from "vitest";
import type { RequestContext } from "../src/options.ts";
import { withoutSchemas } from "../src/schemas/topic-schemas.ts";
import { SharedTails } from "../src/reading/shared-tail/shared-tails.ts";
import type { TailContext } from "../src/reading/shared-tail/tail-member.ts";
import { RecordSubscription } from "../src/reading/subscriptions/record-subscription.ts";
import { TOPIC, TransactionalEngine } from "./transactional-engine.ts";

type TailFrame = { readonly next: string } & (
  | { readonly t: "records"; readonly p: number; readonly r: readonly { o: number; v: number }[] }
  | { readonly t: "gap"; readonly p: number; readonly from: number; readonly to: number; readonly reason: string }
  | { readonly t: "caught_up" }
);

export class TailGateway {
  readonly engine = new TransactionalEngine();
  readonly tails: SharedTails;
  readonly #closing = new AbortController();
  readonly #acls = { version: {} };

  constructor(partitions: number, limits?: ConstructorParameters<typeof SharedTails>[1]) {
    const errors = new ContainedErrors({ nowMs: () => 0 });
    this.engine.create(TOPIC, partitions);
    this.tails = new SharedTails({ closing: this.#closing.signal, errors }, limits);
    onTestFinished(() => {
      this.#closing.abort();
      expect([...errors.counts].filter(([, count]) => count > 0)).toEqual([]);
      expect(this.tails).toMatchObject({ sharedReaders: 0, privateReaders: 0, sizeBytes: 0 });
    });
  }

  revoke(user: string): void {
    this.engine.denied.add(user);
    this.#acls.version = {};
  }

  contextOf(user: string, keyLimit?: KeyLimit): TailContext {
    const { engine } = this;
    const acls = this.#acls;
    const principal = { type: "User", name: user };
    const permissions = {
      ...UNRESTRICTED,
      allows: () => !engine.denied.has(user),
      get version() {
        return acls.version;
      },
    };
    return {
      engine: sharedCluster(engine).engineFor({ principal }),
      closing: this.#closing.signal,
      recordLimit: keyLimit && { grants: [{ topics: ["*"], operations: ["READ"], keyLimit }] },
      tails: { all: this.tails, identity: { principal, permissions }, scope: "", engine },
    };
  }
}

export class Subscriber {
  /** The frames from all its connections. */
  readonly frames: TailFrame[] = [];
  start: Cursor | null = null;
  cursor: Cursor = new Map();
  problem: Problem | null = null;
  subscription!: RecordSubscription;
  isBlocked = false;
  writes = 0;
  messages = 0;
  readonly #context: TailContext;
  readonly #options: Partial<SubRecordsFrame>;

  constructor(context: TailContext, options: Partial<SubRecordsFrame> = {}) {
    this.#context = context;
    this.#options = options;
  }

  get values(): number[] {
    return this.frames.flatMap((frame) => (frame.t === "records" ? frame.r.map(({ v }) => v) : []));
  }

  get isCaughtUp(): boolean {
    return this.frames.at(-1)?.t === "caught_up";
  }

  /** Resumes from its cursor, if it has one. */
  async connect(): Promise<this> {
    const from = this.start && { from: formatCursor(this.cursor) };
    const subscription = (this.subscription = new RecordSubscription(
      { t: "sub", id: 1, topics: [TOPIC], credit: "auto", max_wait_ms: 0, ...this.#options, ...from },
      {
        send: (text) => (text.startsWith('{"t":"subbed"') ? this.#receiveStart(text) : this.#receive(text)),
        sendBoth: (first, second) => this.#receive(first, second),
        roomBytes: () => (this.isBlocked ? 0 : Infinity),
        ended: (_id, problem) => (this.problem = problem),
      },
      { ...this.#context, schemas: null, schemasOf: withoutSchemas } as RequestContext,
    ));
    await subscription.open();
    return this;
  }

  #receiveStart(subbed: string): void {
    const start = parseCursor((JSON.parse(subbed) as { start: string }).start)!;
    this.start = mergeCursor(start, this.start === null ? new Map() : mergeCursor(zeros(this.cursor), this.start));
    this.cursor = start;
  }

  #receive(...texts: string[]): void {
    this.writes++;
    this.messages += texts.length;
    for (const frame of texts.flatMap((text) => JSON.parse(text) as TailFrame | TailFrame[])) {
      this.frames.push(frame);
      this.cursor = mergeCursor(this.cursor, parseCursor(frame.next)!);
    }
  }
}

/** A partition that was added during a connection was read from its beginning. */
function zeros(cursor: Cursor): Cursor {
  return new Map(cursor.keys().map((partition) => [partition, { offset: 0, epoch: -1 }]));
}
