/** The push queries, pull queries and other long reads that are open on this server. */
import { randomInt } from "node:crypto";
import type { Principal } from "@vitrine/core";
import { CallerShares, isAdministrator } from "@vitrine/security";
import { SqlError } from "../language/errors.ts";
import type { TransientPlan } from "../planner/plan.ts";
import { SUBSCRIPTIONS_MAX } from "../views/limits.ts";
import { type Access, hasIdentity, isCreator, missingAccess, requireAccess } from "./authorization.ts";
import type { Caller, Session } from "./caller.ts";
import type { Properties } from "./properties.ts";
import type { ReadLease } from "./service.ts";

/** Shared, because a new reason for each pull query would cost a stack trace. */
const RELEASED = new Error("the query was closed");

export interface ReadRequest {
  readonly kind: "push" | "pull" | "subscription";
  readonly sql: string;
  readonly sources: readonly string[];
  readonly access: readonly Access[];
  readonly plan: TransientPlan | null;
}

export interface OpenRead extends ReadRequest {
  readonly id: string;
  readonly session: Session;
  /** With an error, the reader fails; without one, it ends normally. */
  end(error?: SqlError): void;
}

export class OpenReads {
  readonly #reads = new Map<string, OpenRead>();
  readonly #shares = { push: new CallerShares(), pull: new CallerShares(), subscription: new CallerShares() };
  readonly #timer: NodeJS.Timeout;

  constructor(permissionCheckIntervalMs: number) {
    this.#timer = setInterval(() => this.#checkPermissions(), permissionCheckIntervalMs).unref();
  }

  open(request: ReadRequest, session: Session, properties: Properties): ReadLease {
    requireAccess(session.caller, request.access);
    const { kind } = request;
    const { principal } = session.caller;
    checkLimit(kind, this.#shares[kind], principal, properties);
    const source = (request.sources[0] ?? "").replaceAll(/\W/g, "_").slice(0, 100);
    const id = `${kind === "push" ? `transient_${source}` : "query"}_${randomInt(2 ** 47)}`;
    const releaseShare = this.#shares[kind].add(principal);
    const ended = new AbortController();
    const end = (error?: SqlError) => {
      if (!this.#reads.delete(id.toUpperCase())) return;
      releaseShare();
      session.signal.removeEventListener("abort", release);
      ended.abort(error ?? RELEASED);
    };
    const release = () => end();
    this.#reads.set(id.toUpperCase(), { ...request, id, session, end });
    session.signal.addEventListener("abort", release);
    if (session.signal.aborted) release();
    return { id, signal: ended.signal, release };
  }

  /** The push queries that the caller started, or all for an administrator. */
  visibleTo(caller: Caller): OpenRead[] {
    const seesAll = isAdministrator(caller.permissions);
    return [...this.#reads.values()].filter(
      ({ kind, session }) => kind === "push" && (seesAll || isCreator(caller, session.caller.principal)),
    );
  }

  find(id: string, caller: Caller): OpenRead | undefined {
    const read = this.#reads.get(id.toUpperCase());
    if (read === undefined) return undefined;
    // A page's visitor knows only the id of its own query.
    return hasIdentity(caller, read.session.caller.principal) || isAdministrator(caller.permissions) ? read : undefined;
  }

  endReadersOf(source: string, error: SqlError): void {
    for (const read of this.#reads.values()) if (read.sources.includes(source)) read.end(error);
  }

  endAll(error: SqlError): void {
    for (const read of this.#reads.values()) read.end(error);
  }

  close(): void {
    clearInterval(this.#timer);
    this.endAll(new SqlError("the SQL server is shutting down", undefined, "shuttingDown"));
  }

  #checkPermissions(): void {
    for (const read of this.#reads.values()) {
      const missing = missingAccess(read.session.caller, read.access);
      if (missing !== null) read.end(new SqlError(missing, undefined, "forbiddenKafkaAccess"));
    }
  }
}

function checkLimit(kind: ReadRequest["kind"], shares: CallerShares, principal: Principal, properties: Properties) {
  const name = kind === "push" ? "ksql.max.push.queries" : "ksql.query.pull.max.concurrent.requests";
  const [limit, noun, fix] =
    kind === "subscription"
      ? [SUBSCRIPTIONS_MAX, "table subscriptions", "add a SQL server"]
      : [properties.number(name)!, `concurrent ${kind} queries`, `close one, or raise ${name}`];
  const code = kind === "push" ? "tooManyPushQueries" : "tooManyRequests";
  if (shares.open >= limit)
    throw new SqlError(`this server has reached its limit of ${limit} ${noun}; ${fix}`, undefined, code);
  const share = shares.exhaustedShare(principal, limit);
  if (share !== undefined)
    throw new SqlError(`${share.holder} has reached its share of ${share.max} ${noun}; ${fix}`, undefined, code);
}
