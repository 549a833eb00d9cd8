/** Turns a provider's verified claims into a user, for the console, HTTP and Kafka alike (ID1 to ID4, ID7). No I/O. */
import { ownValue, type SsoClaims } from "@vitrine/core";
import { type Claims, isServiceToken } from "./token-kind.ts";

export type { Claims };

export interface ClaimRules {
  readonly usernameClaim: string;
  /** Names a program whose token lacks the username claim. */
  readonly fallbackClaim?: string;
  /** The values of that claim that belong to programs, for providers whose service tokens are not recognized. */
  readonly serviceSubjects?: readonly string[];
  readonly groupsClaim: string;
  /** Empty: all users of the provider are admitted. */
  readonly allowedGroups: readonly string[];
  /** Every group that a setting names. A user can have hundreds of others, which would not fit in a header. */
  readonly knownGroups: readonly string[];
}

export interface ProviderUser {
  readonly subject: string;
  readonly sso?: SsoClaims;
}

export type ClaimResult =
  | ({ readonly ok: true } & ProviderUser)
  | { readonly ok: false; readonly reason: string; readonly isOutsideGroups?: true };

export function checkClaims(claims: Claims, rules: ClaimRules): ClaimResult {
  const { usernameClaim, fallbackClaim = usernameClaim, groupsClaim } = rules;
  const nameClaim = claimAt(claims, usernameClaim) === undefined ? fallbackClaim : usernameClaim;
  const subject = claimAt(claims, nameClaim);
  if (!isName(subject)) return { ok: false, reason: `the token has no "${nameClaim}" claim to name the user` };
  // ID7: a person can request a token without the username claim, to which its DENYs and a block would not apply.
  if (nameClaim !== usernameClaim && !isServiceToken(claims) && rules.serviceSubjects?.includes(subject) !== true) {
    const fix = `add the claim at the provider or, for a program, list ${subject} in vitrine.oidc.service.subjects`;
    return { ok: false, reason: `the token has no "${usernameClaim}" claim; ${fix}` };
  }
  // Some providers omit the claim, and some send it as a string.
  const isVerified = claimAt(claims, "email_verified") ?? true;
  if (nameClaim === "email" && isVerified !== true && isVerified !== "true")
    return { ok: false, reason: `the provider has not verified the email address ${subject}` };
  const claimed = claimAt(claims, groupsClaim);
  const memberships = new Set([claimed].flat());
  const groups = rules.knownGroups.filter((group) => memberships.has(group));
  if (!admitsGroups(rules, groups)) {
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
