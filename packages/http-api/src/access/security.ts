/** HTTP authentication. A separate entry, so that a server without security does not load it. */
export type { Accounts, UserStore } from "../accounts/accounts.ts";
export { administratorsOnly, type ApiSecurityOptions, createApiSecurity } from "./create-security.ts";
export type { OidcSettings } from "../accounts/oidc-sign-in.ts";
export { andThen } from "../accounts/authenticator.ts";
export * as rejections from "../accounts/rejections.ts";
