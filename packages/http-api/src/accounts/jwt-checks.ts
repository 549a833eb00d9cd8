/** Validates an identity provider's bearer tokens, with a cache and a limit on concurrent checks. */
import { hash } from "node:crypto";
import { LruMap } from "@vitrine/core";
import type { JwtResult, JwtValidator } from "@vitrine/security/authentication";

/** Short, so that a withdrawn signing key takes effect. */
const CACHE_MS = 60_000;
const CACHED_MAX = 10_000;
const PENDING_MAX = 200;

export class JwtChecks {
  readonly #validate: JwtValidator;
  readonly #cache = new LruMap<string, { readonly result: JwtResult; readonly untilMs: number }>(CACHED_MAX);
  readonly #pending = new Map<string, Promise<JwtResult>>();

  constructor(validate: JwtValidator) {
    this.#validate = validate;
  }

  /** null if too many checks are in progress. */
  check(token: string): JwtResult | Promise<JwtResult> | null {
    const key = hash("sha256", token, "base64");
    const cached = this.#cache.get(key);
    if (cached !== undefined && Date.now() < cached.untilMs) return cached.result;
    this.#cache.delete(key);
    const shared = this.#pending.get(key);
    if (shared !== undefined || this.#pending.size >= PENDING_MAX) return shared ?? null;
    const pending = this.#validate(token).then((result) => {
      this.#pending.delete(key);
      if (!result.ok) return result;
      this.#cache.set(key, { result, untilMs: Math.min(result.expiresMs, Date.now() + CACHE_MS) });
      return result;
    });
    this.#pending.set(key, pending);
    return pending;
  }
}
