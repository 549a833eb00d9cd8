/** The credentials of one WebSocket connection: closes it when they become invalid, and accepts a renewed token. */
import { CLOSE, type Problem, type WelcomeFrame } from "@vitrine/api";
import { principalKey, principalText } from "@vitrine/core";
import { type Authentication, type Identity } from "@vitrine/http-server";
import { hasExpired, watchAccess } from "../../access/access-watch.ts";
import { keyIdsOf, shortIdOf, unionOf } from "../../access/key-limit.ts";
import { toProblem } from "../../errors/to-problem.ts";
import type { SessionQueues } from "../../queues/session-queues.ts";
import type { SessionSubscriptions, SessionConnection } from "./session-subscriptions.ts";

export interface AccessHost {
  /** The caller of the upgrade request. */
  readonly identity: Identity;
  /** Returns `identity` if the server does not authenticate, so that a page works with and without security. */
  authenticateToken(token: string): Authentication | Promise<Authentication>;
}

export class SessionAccess {
  readonly #connection: SessionConnection;
  readonly #host: AccessHost;
  readonly #subs: SessionSubscriptions;
  readonly #queues: SessionQueues;
  #identity: Identity;
  #stopWatching: () => void;
  #isRenewing = false;
  #nextToken: string | null = null;
  #hasEnded = false;

  constructor(connection: SessionConnection, host: AccessHost, subs: SessionSubscriptions, queues: SessionQueues) {
    this.#connection = connection;
    this.#host = host;
    this.#subs = subs;
    this.#queues = queues;
    this.#identity = host.identity;
    this.#stopWatching = this.#watch();
  }

  get identity(): Identity {
    return this.#identity;
  }

  /** For `welcome` and `authed`. It is a duration because the client's clock may be wrong. */
  get expiry(): { readonly expires_in_ms?: number } {
    const { expiresMs } = this.#identity;
    return expiresMs === null ? {} : { expires_in_ms: Math.max(0, Math.floor(expiresMs - Date.now())) };
  }

  /** For `welcome`. Without a subject, only the keys that it may read tell one visitor from another. */
  get description(): { readonly caller: string } & Pick<WelcomeFrame, "key_ids" | "subject_key_ids"> {
    const { principal, recordLimit } = this.#identity;
    const caller = shortIdOf([principalText(principal), recordLimit?.subject]);
    if (recordLimit === undefined) return { caller };
    const readable = recordLimit.grants.filter(({ operations }) => operations.includes("READ"));
    const ids = keyIdsOf(unionOf(readable.flatMap(({ keyLimit }) => keyLimit ?? [])));
    return recordLimit.subject === undefined ? { caller, key_ids: ids } : { caller, subject_key_ids: ids };
  }

  /** Tokens are verified one at a time; of those that arrive meanwhile, only the last is used. Never rejects. */
  async renew(token: string): Promise<void> {
    this.#nextToken = token;
    if (this.#isRenewing) return;
    this.#isRenewing = true;
    for (let next: string | null = token; next !== null && !this.#hasEnded; next = this.#nextToken) {
      this.#nextToken = null;
      const result = await this.#authenticate(next).catch((error: unknown) => ({ problem: toProblem(error) }));
      if (!this.#hasEnded) this.#accept(result);
    }
    this.#isRenewing = false;
  }

  end(): void {
    this.#hasEnded = true;
    this.#stopWatching();
  }

  async #authenticate(token: string): Promise<Authentication> {
    return this.#host.authenticateToken(token);
  }

  #accept(result: Authentication): void {
    if ("problem" in result) return this.#close(result.problem);
    // The subscriptions send their requests as the principal that opened the connection.
    const accessOf = ({ principal, recordLimit }: Identity) => JSON.stringify([principalKey(principal), recordLimit]);
    if (accessOf(result) !== accessOf(this.#identity))
      return this.#connection.close(CLOSE.identityChange, "the token has another user or scope; reconnect with it");
    this.#stopWatching();
    this.#identity = this.#identity.isRecordsOnly ? { ...result, isRecordsOnly: true } : result;
    this.#stopWatching = this.#watch();
    this.#connection.sendJson({ t: "authed", ...this.expiry });
  }

  #watch(): () => void {
    return watchAccess(this.#identity, {
      onInvalid: (problem) => {
        // After an expiry, group members wait for the client to return with a new token.
        if (!hasExpired(this.#identity)) this.#subs.end({ grace: false });
        this.#close(problem);
      },
      onPermissionsChanged: () => {
        this.#subs.reauthorize();
        this.#queues.reauthorize();
      },
    });
  }

  #close(problem: Problem): void {
    this.#connection.error(undefined, problem);
    this.#connection.close(problem.status === 401 ? CLOSE.unauthenticated : CLOSE.identityChange, problem.detail);
  }
}
