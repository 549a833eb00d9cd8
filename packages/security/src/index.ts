/** Authorization and authentication rules, without I/O. */
export * from "./acl/group-roles.ts";
export * from "./acl/acl-filter.ts";
export * from "./acl/authorizer.ts";
export * from "./acl/denial-log.ts";
export * from "./acl/patterns.ts";
export * from "./acl/permissions.ts";
export * from "./acl/roles.ts";
export * from "./caller-shares.ts";
export * from "./login-limiter.ts";
export * from "./sasl/index.ts";
