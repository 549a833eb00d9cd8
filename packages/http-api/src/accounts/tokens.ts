/** Issues and verifies API tokens, which are stored, and page tokens, which are signed (HA10, HA11). */
import { createHmac, hash, randomBytes, timingSafeEqual } from "node:crypto";
import {
  type Expiring,
  type PackedScope,
  packScope,
  signClaims,
  unpackScope,
  verifyClaims,
} from "@vitrine/security/authentication";
import type { ApiToken, Grant, SsoClaims } from "@vitrine/core";
import type { KeyLimit, RecordLimit } from "@vitrine/http-server";
import type { Accounts, Login } from "./accounts.ts";

export interface VerifiedToken {
  readonly login: Login;
  readonly scope: readonly Grant[] | null;
  readonly recordLimit?: RecordLimit | undefined;
  readonly expiresMs: number;
  readonly recordsPerSecond?: number | undefined;
}

interface PageClaims extends Expiring {
  readonly user: string;
  readonly stamp: string;
  readonly epoch?: number;
  readonly parent?: string;
  readonly sso?: SsoClaims;
  readonly scope: PackedScope;
  readonly keyLimit?: KeyLimit;
  readonly recordLimit?: RecordLimit;
}

/** The prefixes let secret scanners recognize the tokens. */
export const API_TOKEN_PREFIX = "vitrine_api_";
export const PAGE_TOKEN_PREFIX = "vitrine_page_";
export const URL_TOKEN_PREFIX = "vitrine_url_";
const API_TOKEN = new RegExp(`^(${API_TOKEN_PREFIX}|${URL_TOKEN_PREFIX})([0-9a-f]{16})_([\\w-]{43})$`);
const PAGE_PURPOSE = "page-token";
/** HA21: part of the signature of tokens that are in use, and that 0.6.0 issues and verifies. */
const KEY_LIMITED_PURPOSE = "key-limited-page-token";
const RECORD_LIMITED_PURPOSE = "record-limited-page-token";

/** The keys of a limit that has nothing else. Its token needs only the shorter `keyLimit` claim. */
export function soleKeyLimit({ grants, subject }: RecordLimit): KeyLimit | undefined {
  return grants.length === 1 && subject === undefined ? grants[0]!.keyLimit : undefined;
}

/** `text` is for the owner, and `stored` for the metadata log. */
export function newApiToken(fields: Omit<ApiToken, "id" | "secretHash">): { text: string; stored: ApiToken } {
  const id = randomBytes(8).toString("hex");
  const secret = randomBytes(32).toString("base64url");
  const prefix = fields.recordsPerSecond === undefined ? API_TOKEN_PREFIX : URL_TOKEN_PREFIX;
  const secretHash = hashOf(prefix, secret).toString("base64url");
  return { text: `${prefix}${id}_${secret}`, stored: { id, ...fields, secretHash } };
}

/** HA27: with its prefix changed, a URL token is not a valid API token. */
function hashOf(prefix: string, secret: string): Buffer {
  return hash("sha256", prefix === URL_TOKEN_PREFIX ? prefix + secret : secret, "buffer");
}

export function verifyApiToken(accounts: Accounts, text: string): VerifiedToken | null {
  const [, prefix = "", id = "", secret = ""] = API_TOKEN.exec(text) ?? [];
  const token = accounts.tokens?.all().get(id);
  if (token === undefined || token.expiresMs <= Date.now()) return null;
  const expected = Buffer.from(token.secretHash, "base64url");
  const given = hashOf(prefix, secret);
  if (expected.length !== given.length || !timingSafeEqual(expected, given)) return null;
  const { owner: user, sso, scope, expiresMs, recordsPerSecond } = token;
  const fingerprint = sso ? null : accounts.fingerprintOf(user);
  if (!sso && fingerprint === null) return null;
  return { login: { user, fingerprint, apiTokenId: id, ...(sso && { sso }) }, scope, expiresMs, recordsPerSecond };
}

export function newPageToken(
  secret: string,
  login: Login,
  scope: readonly Grant[],
  expiresMs: number,
  recordLimit?: RecordLimit,
): string {
  const keyLimit = recordLimit && soleKeyLimit(recordLimit);
  const claims: PageClaims = {
    user: login.user,
    stamp: stampOf(secret, login.fingerprint),
    ...(login.apiTokenId !== undefined && { parent: login.apiTokenId }),
    ...(login.sso && { sso: login.sso }),
    ...(login.epoch !== undefined && { epoch: login.epoch }),
    scope: packScope(scope),
    ...(keyLimit ? { keyLimit } : recordLimit && { recordLimit }),
    expiresMs,
  };
  const purpose = keyLimit ? KEY_LIMITED_PURPOSE : recordLimit ? RECORD_LIMITED_PURPOSE : PAGE_PURPOSE;
  return PAGE_TOKEN_PREFIX + signClaims(secret, purpose, claims);
}

/** The caller must check that the parent API token still exists, and that a provider's user is not reserved. */
export function verifyPageToken(secret: string, accounts: Accounts, text: string): VerifiedToken | null {
  const verify = (purpose: string) => verifyClaims(secret, purpose, text.slice(PAGE_TOKEN_PREFIX.length));
  const claims = (verify(KEY_LIMITED_PURPOSE) ??
    verify(RECORD_LIMITED_PURPOSE) ??
    verify(PAGE_PURPOSE)) as PageClaims | null;
  if (claims === null) return null;
  const { user, stamp, epoch, parent, sso, scope, keyLimit, expiresMs } = claims;
  // A token that a user of the identity provider created does not depend on a password.
  const fingerprint = stamp === "" ? null : accounts.fingerprintOf(user);
  if (stamp !== stampOf(secret, fingerprint)) return null;
  const login = {
    user,
    fingerprint,
    ...(epoch !== undefined && { epoch }),
    ...(parent !== undefined && { apiTokenId: parent }),
    ...(sso && { sso }),
  };
  // The scope has the topics and operations of a sole grant.
  const recordLimit = keyLimit
    ? { grants: [{ topics: ["*"], operations: ["READ", "WRITE"], keyLimit }] }
    : claims.recordLimit;
  return { login, scope: unpackScope(scope), recordLimit, expiresMs };
}

/** A page can read its token, and could test passwords against an unkeyed hash of the credential. */
function stampOf(secret: string, fingerprint: string | null): string {
  if (fingerprint === null) return "";
  return createHmac("sha256", secret).update(`password-stamp\n${fingerprint}`).digest("base64url").slice(0, 16);
}
