/** Turns a provider's verified claims into a user, for the console, HTTP and Kafka alike (ID1 to ID4). No I/O. */
import { ownValue, type SsoClaims } from "@vitrine/core";

export type Claims = Readonly<Record<string, unknown>>;

export interface ClaimRules {
  readonly usernameClaim: string;
  /** Names the user if the username claim is absent. */
  readonly fallbackClaim?: string;
  readonly groupsClaim: string;
  /** Empty: all users of the provider are admitted. */
  readonly allowedGroups: readonly string[];
  /** Every group that a setting names. A user can have hundreds of others, which would not fit in a header. */
  readonly knownGroups: readonly string[];
  /** The known groups that have a role. */
  readonly roleGroups: readonly string[];
}

export interface ProviderUser {
  readonly subject: string;
  readonly sso?: SsoClaims;
}

export type ClaimResult =
  | ({ readonly ok: true } & ProviderUser)
  | { readonly ok: false; readonly reason: string; readonly isOutsideGroups?: true };

/** In a program's own token, the subject is its client id (RFC 9068). */
const CLIENT_CLAIMS = ["client_id", "azp", "cid"];

export function checkClaims(claims: Claims, rules: ClaimRules): ClaimResult {
  const { usernameClaim, fallbackClaim = usernameClaim, groupsClaim } = rules;
  const nameClaim = claimAt(claims, usernameClaim) === undefined ? fallbackClaim : usernameClaim;
  const subject = claimAt(claims, nameClaim);
  if (!isName(subject)) return { ok: false, reason: `the token has no "${nameClaim}" claim to name the user` };
  // Some providers omit the claim, and some send it as a string.
  const isVerified = claimAt(claims, "email_verified") ?? true;
  if (nameClaim === "email" && isVerified !== true && isVerified !== "true")
    return { ok: false, reason: `the provider has not verified the email address ${subject}` };
  const claimed = claimAt(claims, groupsClaim);
  const memberships = new Set([claimed].flat());
  const known = rules.knownGroups.filter((group) => memberships.has(group));
  // ID7: a person can request a token without the username claim, to which its DENYs and a block would not apply.
  const mayHaveRole = nameClaim === usernameClaim || CLIENT_CLAIMS.some((name) => claimAt(claims, name) === subject);
  const groups = known.filter((group) => mayHaveRole || !rules.roleGroups.includes(group));
  if (!admitsGroups(rules, groups)) {
    if (admitsGroups(rules, known))
      return { ok: false, reason: `the token of ${subject} needs the "${usernameClaim}" claim to use a group's role` };
    const hint = claimed === undefined ? `; the provider sent no "${groupsClaim}" claim` : "";
    return { ok: false, reason: `${subject} is in none of vitrine.oidc.allowed.groups${hint}`, isOutsideGroups: true };
  }
  const formerName = claimAt(claims, fallbackClaim);
  if (isName(formerName) && formerName !== subject) return { ok: true, subject, sso: { groups, formerName } };
  return { ok: true, subject, ...(groups.length > 0 && { sso: { groups } }) };
}

export function admitsGroups({ allowedGroups }: ClaimRules, groups: readonly string[]): boolean {
  return allowedGroups.length === 0 || allowedGroups.some((group) => groups.includes(group));
}

/** undefined if absent or null. Auth0's claim names are URLs, and Keycloak nests `realm_access.roles`. */
export function claimAt(claims: Claims, name: string): unknown {
  let value: unknown = claims;
  for (const key of Object.hasOwn(claims, name) ? [name] : name.split("."))
    value = typeof value === "object" && value !== null ? ownValue(value as Claims, key) : undefined;
  return value ?? undefined;
}

function isName(value: unknown): value is string {
  return typeof value === "string" && value.trim() !== "";
}
