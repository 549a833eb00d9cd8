/** One set of credentials that Kafka has accepted: its connections, its permissions, and their revalidation. */
import { randomUUID } from "node:crypto";
import type { Principal } from "@vitrine/core";
import type { KafkaEngine } from "@vitrine/kafka-client/network-engine";
import type { SaslCredentials } from "@vitrine/kafka-connections";
import { KafkaPermissions } from "./kafka-permissions.ts";
import { KafkaAccessReader } from "./read-access.ts";

export interface UserCredentials {
  readonly user: string;
  /** Equal only for equal credentials, and reveals nothing about them. */
  readonly fingerprint: string;
  readonly sasl: SaslCredentials;
  /** Wall clock; null for a password. */
  readonly expiresMs: number | null;
}

/** "unavailable": Kafka could not decide. The reason is for the log. */
export interface LoginFailure {
  readonly failure: "rejected" | "unavailable";
  readonly reason: string;
}

/** How logins connect to the cluster. */
export interface LoginTarget {
  /** Authenticates on a new connection. Resolves with null on success. */
  check(credentials: UserCredentials, engine: KafkaEngine | null): Promise<LoginFailure | null>;
  /** Rejects if no broker responds. */
  connect(credentials: UserCredentials, onUse: () => void): Promise<KafkaEngine>;
}

/** Streams call `isValid` every second, so a revocation ends them within 4 s and the duration of one check. */
const REVALIDATE_MS = 2_000;
/** A request waits for a new check if the last one began earlier than this. */
const FRESH_MS = 4_000;
/** Streams survive a short outage, which they then report. Beyond this, a revocation might go unnoticed. */
const UNVERIFIED_MS_MAX = 30_000;

export class KafkaLogin {
  readonly credentials: UserCredentials;
  readonly principal: Principal & { readonly loginId: string };
  readonly engine: KafkaEngine;
  readonly permissions: KafkaPermissions;
  /** Monotonic. */
  usedMs = performance.now();
  readonly #target: LoginTarget;
  readonly #closeListeners: ((failure: LoginFailure) => void)[] = [];
  /** When the last check, and the last successful check, began. */
  #checkedMs = Number.NEGATIVE_INFINITY;
  #verifiedMs = Number.NEGATIVE_INFINITY;
  #hasMetadataChanged = false;
  #checking: Promise<LoginFailure | null> | null = null;
  #closed: LoginFailure | null = null;

  constructor(credentials: UserCredentials, engine: KafkaEngine, target: LoginTarget) {
    this.credentials = credentials;
    this.principal = { type: "User", name: credentials.user, loginId: randomUUID() };
    this.engine = engine;
    this.permissions = new KafkaPermissions(this.principal, new KafkaAccessReader(engine));
    this.#target = target;
    engine.onMetadata(() => (this.#hasMetadataChanged = true));
  }

  /** For a new request: null if it may proceed. */
  admit(): LoginFailure | null | Promise<LoginFailure | null> {
    const isFresh = performance.now() - this.#verifiedMs < FRESH_MS && !this.#hasMetadataChanged;
    this.use();
    return this.#closed ?? (isFresh ? null : this.#check());
  }

  /** For an open stream. */
  isValid(): boolean {
    this.use();
    return this.#closed === null && performance.now() - this.#verifiedMs < UNVERIFIED_MS_MAX;
  }

  /** Prevents eviction, and revalidates in the background when that is due. */
  use(): void {
    this.usedMs = performance.now();
    if (Date.now() >= (this.credentials.expiresMs ?? Infinity))
      this.close({ failure: "rejected", reason: "the token has expired" });
    const isDue = this.#hasMetadataChanged || this.usedMs - this.#checkedMs >= REVALIDATE_MS;
    if (isDue && this.#closed === null) void this.#check();
  }

  onClose(listener: (failure: LoginFailure) => void): void {
    if (this.#closed === null) this.#closeListeners.push(listener);
    else listener(this.#closed);
  }

  /** Closes the connections, which the brokers would keep serving after a revocation. */
  close(failure: LoginFailure): void {
    if (this.#closed !== null) return;
    this.#closed = failure;
    this.engine.close();
    for (const listener of this.#closeListeners.splice(0)) listener(failure);
  }

  #check(): Promise<LoginFailure | null> {
    return (this.#checking ??= this.#revalidate().finally(() => (this.#checking = null)));
  }

  async #revalidate(): Promise<LoginFailure | null> {
    const startedMs = (this.#checkedMs = performance.now());
    this.#hasMetadataChanged = false;
    const checkCredentials = async () => {
      const failure = await this.#target.check(this.credentials, this.engine);
      if (failure?.failure === "rejected") this.close(failure);
      return failure;
    };
    const [failure, isRefreshed] = await Promise.all([checkCredentials(), this.permissions.refresh()]);
    if (this.#closed !== null || failure !== null) return this.#closed ?? failure;
    if (!isRefreshed) return { failure: "unavailable", reason: "no broker reported the user's permissions" };
    this.#verifiedMs = startedMs;
    return null;
  }
}
