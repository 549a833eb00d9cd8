/**
 * The view, table, record and group subscriptions of one connection, by id. A failure is reported with an `error`
 * frame and ends only that subscription.
 */
import {
  type AckFrame,
  type ClientFrame,
  CLOSE,
  type CreditFrame,
  parseView,
  type Problem,
  type SeekFrame,
  type SubGroupFrame,
  type SubId,
  type SubRecordsFrame,
  type SubTableFrame,
  type SubViewFrame,
  throwProblem,
  WS_LIMITS,
} from "@vitrine/api";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { Identity } from "@vitrine/http-server";
import { toProblem } from "../../errors/to-problem.ts";
import { readOnlyProblem } from "../../access/read-only.ts";
import type { SharedLimit } from "../../access/shared-limit.ts";
import type { LiveViews, ViewSubscription } from "@vitrine/monitoring/live-state";
import type { RequestContext } from "../../options.ts";
import type { TableStream } from "../../services/table-stream.ts";
import { frameDenial } from "./frame-permissions.ts";
import type { GroupMemberships } from "./group-memberships.ts";
import { GroupSubscription } from "./group-subscription.ts";
import { RecordFlow, type RecordSocket } from "./record-flow.ts";
import { RecordSubscription } from "./record-subscription.ts";
import { badEventCursor, tooManySubs, unknownView, invalidFrame } from "./subscription-problems.ts";
import { TableSubscription } from "./table-subscription.ts";
import { ViewFrames } from "./view-frames.ts";

/** A connection's caller, and what all connections of the process share. */
export interface SubscriptionHost {
  readonly engine: Engine;
  readonly live: LiveViews;
  readonly context: RequestContext;
  readonly groups: GroupMemberships;
  readonly tables: TableStream;
  /** The record subscriptions of all connections. */
  readonly subscriptions: SharedLimit;
}

/** The connection that carries the subscriptions. */
export interface SessionConnection {
  /** The session id, with which a later connection can resume this one's group members. */
  readonly id: string;
  /** The id of the earlier session that this connection resumes. */
  readonly resumed: string | undefined;
  /** Replaced when the client renews its token. */
  readonly identity: Identity;
  readonly bufferedAmount: number;
  /** The size of the next message that the process-wide limit on unsent bytes allows. */
  readonly roomBytes: number;
  /** `onUnsent` is called if the connection ends before the whole text is written. */
  send(text: string, onUnsent?: () => void): void;
  /** Sends two messages with one write. */
  sendBoth(first: string, second: string): void;
  sendJson(frame: unknown): void;
  /** `frame` is the request that failed, for the error counts. */
  error(id: SubId | undefined, problem: Problem, frame?: ClientFrame): void;
  /** For an error that is part of another frame. */
  countError(problem: Problem, frame: ClientFrame): void;
  close(code: number, reason: string): void;
}

type OpenView = { readonly view: ViewSubscription; readonly frame: SubViewFrame };

/** Unsent bytes per socket at which record subscriptions pause, and at which views skip ticks. */
export const RECORDS_BUFFER = 256 * 1024;
export const VIEWS_BUFFER = 1024 * 1024;

export class SessionSubscriptions {
  readonly #connection: SessionConnection;
  readonly #host: SubscriptionHost;
  readonly #subs = new Map<SubId, OpenView | TableSubscription | RecordSubscription | GroupSubscription>();
  readonly #recordSocket: RecordSocket;
  readonly #viewFrames = new ViewFrames((text) => this.#connection.send(text));

  constructor(connection: SessionConnection, host: SubscriptionHost) {
    this.#connection = connection;
    this.#host = host;
    this.#recordSocket = {
      send: (text) => connection.send(text),
      sendBoth: (first, second) => connection.sendBoth(first, second),
      roomBytes: () => (connection.bufferedAmount > RECORDS_BUFFER ? 0 : connection.roomBytes),
      // A revoked topic may look deleted to its tail before the next check of the permissions.
      ended: (id, problem) => this.#ended(id, this.#denialOf(id) ?? withRequired(problem)),
    };
  }

  has(id: SubId): boolean {
    return this.#subs.has(id);
  }

  get hasView(): boolean {
    for (const sub of this.#subs.values()) if ("view" in sub) return true;
    return false;
  }

  /** The frames that opened the record subscriptions. */
  recordFrames(): (SubRecordsFrame | SubGroupFrame)[] {
    return [...this.#subs.values()].flatMap((sub) => (sub instanceof RecordFlow ? [sub.frame] : []));
  }

  groupOf(id: SubId): string | undefined {
    const records = this.#records(id);
    return records instanceof GroupSubscription ? records.frame.group : undefined;
  }

  /** Throws a `ProblemError` for an invalid subscription. A duplicate id closes the socket. */
  subscribe(frame: SubRecordsFrame | SubViewFrame | SubTableFrame | SubGroupFrame): void {
    if (this.#subs.has(frame.id)) {
      this.#connection.close(CLOSE.duplicateId, `subscription ${String(frame.id).slice(0, 40)} already exists`);
      return;
    }
    if (this.#subs.size >= WS_LIMITS.subs) throwProblem(tooManySubs(WS_LIMITS.subs, "subscriptions"));
    if ("topics" in frame && !("group" in frame)) return this.#subscribeRecords(frame);
    const count = this.#subs.values().reduce((sum, sub) => sum + Number(!(sub instanceof RecordSubscription)), 0);
    if (count >= WS_LIMITS.views_and_groups)
      throwProblem(tooManySubs(WS_LIMITS.views_and_groups, "views, tables and group members"));
    if ("view" in frame) this.#subscribeView(frame);
    else if ("table" in frame) this.#subscribeTable(frame);
    else this.#subscribeGroup(frame);
  }

  #subscribeTable(frame: SubTableFrame): void {
    const release = this.#host.subscriptions.take(this.#connection.identity.principal);
    const table = new TableSubscription(frame, this.#recordSocket);
    this.#subs.set(frame.id, table);
    this.#connection.sendJson({ t: "subbed", id: frame.id });
    void table.run(this.#host.tables).finally(release);
  }

  #subscribeView(frame: SubViewFrame): void {
    const view = parseView(frame.view) ?? throwProblem(unknownView(frame.view));
    if (frame.from !== undefined && !this.#host.live.isEventCursor(frame.from))
      throwProblem(badEventCursor(frame.from));
    const head = `"id":${JSON.stringify(frame.id)}`;
    const focused = view.kind === "partition" && this.#hasFastPartition();
    const subscription = this.#host.live.subscribe({
      view,
      hz: focused ? Math.min(frame.hz ?? 4, 4) : frame.hz,
      from: frame.from,
      peer: this.#viewFrames,
      sink: {
        write: (messages) => this.#viewFrames.write(head, messages),
        blocked: () => this.#connection.bufferedAmount > VIEWS_BUFFER || this.#connection.roomBytes === 0,
        failed: (error) => this.#ended(frame.id, toProblem(error)),
      },
    });
    this.#subs.set(frame.id, { view: subscription, frame });
    this.#connection.sendJson({ t: "subbed", id: frame.id, hz: subscription.hz });
    subscription.begin();
  }

  /** Only one `partition:` view per connection may exceed 4 Hz. */
  #hasFastPartition(): boolean {
    for (const sub of this.#subs.values())
      if ("view" in sub && sub.frame.view.startsWith("partition:") && sub.view.hz > 4) return true;
    return false;
  }

  #subscribeRecords(frame: SubRecordsFrame): void {
    const records = new RecordSubscription(frame, this.#recordSocket, this.#host.context);
    records.onClosed = this.#host.subscriptions.take(this.#connection.identity.principal);
    this.#subs.set(frame.id, records);
    records.open().catch((error: unknown) => {
      // The client may have ended the subscription while it was opening.
      if (this.#subs.get(frame.id) === records) this.#ended(frame.id, toProblem(error));
    });
  }

  #subscribeGroup(frame: SubGroupFrame): void {
    if (this.#host.engine.isReadOnly)
      throwProblem(readOnlyProblem("joining a consumer group", "subscribe without a group"));
    const caller = { principal: this.#connection.identity.principal, engine: this.#host.engine };
    const membership = this.#host.groups.take(caller, frame, this.#connection.id, this.#connection.resumed);
    const records = new GroupSubscription(frame, this.#recordSocket, this.#host.context, membership);
    this.#subs.set(frame.id, records);
    records.open();
  }

  seek(frame: SeekFrame): void {
    const records = this.#records(frame.id);
    if (records instanceof RecordSubscription) records.seek(frame);
    else if (records !== undefined)
      throwProblem(
        invalidFrame("a group member reads from the committed offsets: reset the group's offsets instead of seeking"),
      );
  }

  ack(frame: AckFrame): void {
    const records = this.#records(frame.id);
    if (records instanceof GroupSubscription) records.ack(frame);
    else if (records !== undefined)
      throwProblem(invalidFrame("ack applies only to group subscriptions; other subscribers track their own cursor"));
  }

  #ended(id: SubId, problem: Problem): void {
    const frame = this.#subs.get(id)?.frame;
    this.#subs.delete(id);
    this.#connection.error(id, problem, frame);
  }

  /** Without an id, this applies to all views. */
  pauseOrResume(what: "pause" | "resume", id: SubId | undefined): void {
    const subs = id === undefined ? [...this.#subs.values()].filter((sub) => "view" in sub) : [this.#subs.get(id)];
    for (const sub of subs)
      if (!(sub instanceof TableSubscription)) (sub instanceof RecordFlow ? sub : sub?.view)?.[what]();
  }

  credit(frame: CreditFrame): void {
    this.#records(frame.id)?.credit(frame);
  }

  /** Called when the socket has drained. */
  wake(): void {
    for (const sub of this.#subs.values()) if (!("view" in sub)) sub.wake();
  }

  /** Ends the subscriptions that the caller is no longer authorized for. */
  reauthorize(): void {
    for (const id of this.#subs.keys()) {
      const denial = this.#denialOf(id);
      if (denial === null) continue;
      this.drop(id);
      this.#connection.error(id, denial);
    }
  }

  #denialOf(id: SubId): Problem | null {
    const sub = this.#subs.get(id);
    return sub ? frameDenial(this.#connection.identity, sub.frame) : null;
  }

  /** Ends all subscriptions. With `grace`, group members wait a while for the client to reconnect. */
  end({ grace }: { readonly grace: boolean }): void {
    for (const id of this.#subs.keys()) this.drop(id, grace);
  }

  #records(id: SubId): RecordSubscription | GroupSubscription | undefined {
    const sub = this.#subs.get(id);
    return sub instanceof RecordFlow ? sub : undefined;
  }

  /** Ends a subscription, ignoring unknown ids. With `grace`, a group member waits for the client to reconnect. */
  drop(id: SubId, grace = false): void {
    const sub = this.#subs.get(id);
    this.#subs.delete(id);
    if (sub instanceof RecordFlow) sub.close(grace);
    else (sub instanceof TableSubscription ? sub : sub?.view)?.close();
  }
}

/** A partition's leader may apply an ACL change before this process does, and its denial names no operation. */
function withRequired(problem: Problem): Problem {
  const { kafka_error: error, topic } = problem;
  if (error !== "TOPIC_AUTHORIZATION_FAILED" || topic === undefined) return problem;
  return { ...problem, required: { operation: "READ", resource_type: "TOPIC", resource_name: topic } };
}
