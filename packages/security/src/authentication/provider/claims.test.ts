import { expect, test } from "vitest";
import { checkClaims, type ClaimRules, type Claims } from "./claims.ts";

const RULES = { usernameClaim: "email", groupsClaim: "realm.roles", allowedGroups: [], knownGroups: ["ops", "dev"] };
const ANN = { ok: true, subject: "ann" };
const IN_OPS = { ...ANN, sso: { groups: ["ops"] } };
const REJECTED = { ok: false, reason: expect.any(String) as string };

test.each<[Claims, Partial<ClaimRules>, object]>([
  [{ realm: null }, {}, ANN],
  [{ email: " " }, {}, REJECTED],
  [{ email: 7 }, {}, REJECTED],
  [{ email_verified: "true" }, {}, ANN],
  [{ email_verified: "false" }, {}, REJECTED],
  [{ email_verified: false, sub: "ann" }, { usernameClaim: "sub" }, ANN],
  [{}, { usernameClaim: "email.0" }, REJECTED],
  [{ realm: { roles: ["other", "ops"] } }, { allowedGroups: ["dev", "ops"] }, IN_OPS],
  [{ "realm.roles": "ops" }, {}, IN_OPS],
  [{ "realm.roles": "ops" }, { allowedGroups: ["dev"] }, { ...REJECTED, isOutsideGroups: true }],
  [{ sub: "7f3a" }, { fallbackClaim: "sub" }, { ...ANN, sso: { groups: [], formerName: "7f3a" } }],
  [{ sub: "" }, { fallbackClaim: "sub" }, ANN],
  [{ email: null, sub: "ann" }, { fallbackClaim: "sub", serviceSubjects: ["ann"] }, ANN],
  [{ email: null, sub: "ann" }, { fallbackClaim: "sub", serviceSubjects: ["bob"] }, REJECTED],
])("a user needs a verified name and an allowed group: %j with %j", (claims, rules, result) => {
  expect(checkClaims({ email: "ann", ...claims }, { ...RULES, ...rules })).toEqual(result);
});
