/** Accounts in memory, and a server that authenticates against them. */
import type { Acl, ApiToken } from "@vitrine/core";
import { Authorizer, LoginLimiter, permissionsOf } from "@vitrine/security";
import type { Accounts } from "../src/accounts/accounts.ts";
import { type ApiSecurityOptions, createApiSecurity } from "../src/access/create-security.ts";

export const SECRET = "the cluster secret";

export function memoryAccounts(acls: readonly Acl[] = []) {
  const passwords = new Map(["admin", "alice", "bob"].map((user) => [user, `${user}-password`]));
  const tokens = new Map<string, ApiToken>();
  const authorizer = new Authorizer(acls, { superUsers: new Set(["User:admin"]), allowIfNoAcl: false });
  const state = { isLoaded: true, checks: 0 };
  const accounts: Accounts = {
    isLoaded: () => state.isLoaded,
    async verifyPassword(user, password) {
      state.checks++;
      return passwords.get(user) === password ? password : null;
    },
    fingerprintOf: (user) => passwords.get(user) ?? null,
    isSuperUser: (name) => authorizer.isSuperUser({ type: "User", name }),
    permissionsOf: (principal) => permissionsOf(principal, () => authorizer),
    changePassword: async (user, password) => void passwords.set(user, password),
    tokens: {
      all: () => tokens,
      change: async (id, token) => {
        if (token) tokens.set(id, token);
        else tokens.delete(id);
      },
    },
  };
  const local = { isEnabled: true, authorizer, denials: { list: () => [] }, recordDenial() {} };
  return { accounts, passwords, state, local };
}

export function memorySecurity(accounts: Accounts, options: Partial<ApiSecurityOptions> = {}) {
  return createApiSecurity({
    requiresAuthentication: true,
    accounts,
    secret: SECRET,
    limiter: new LoginLimiter(),
    logger: () => {},
    clusterId: "C1",
    pathPrefix: "",
    ...options,
  });
}
