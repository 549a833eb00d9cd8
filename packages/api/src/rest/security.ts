/** Bodies of /session, /users, /acls, /denials, /tokens and /page-tokens. */
import {
  type Acl,
  ACL_OPERATION_CODES,
  ACL_PATTERN_CODES,
  ACL_PERMISSION_CODES,
  ACL_RESOURCE_CODES,
  aclNames,
  CLUSTER_RESOURCE,
  type Grant,
} from "@vitrine/core";
import Type from "typebox";
import type { Static } from "typebox";
import { literals, Nullable, PageSchema, strictObject } from "./common.ts";

const Name = (description: string) => Type.String({ minLength: 1, maxLength: 1_000, description });
const TimeMs = Type.Integer({ description: "milliseconds since 1970" });
const Password = Type.String({ minLength: 8, maxLength: 1_000 });

export const ResourceTypeSchema = literals(aclNames(ACL_RESOURCE_CODES));
export const OperationSchema = literals(aclNames(ACL_OPERATION_CODES));
export const PatternTypeSchema = literals(aclNames(ACL_PATTERN_CODES));
export const PermissionSchema = literals(aclNames(ACL_PERMISSION_CODES));
export const RoleSchema = literals(["viewer", "operator", "admin"]);
const ReasonSchema = literals(["super-user", "acl", "no-acl", "token-scope", "reserved", "disabled"]);

export const GrantRow = Type.Object({
  resource_type: ResourceTypeSchema,
  resource_name: Type.String({ description: "* is every resource" }),
  pattern_type: PatternTypeSchema,
  operation: OperationSchema,
});
export type GrantRow = Static<typeof GrantRow>;

export const GrantBody = strictObject({
  resource_type: ResourceTypeSchema,
  resource_name: Type.Optional(Name("* is every resource; required except for CLUSTER")),
  pattern_type: Type.Optional(literals(aclNames(ACL_PATTERN_CODES), { description: "default LITERAL" })),
  operation: OperationSchema,
});
export type GrantBody = Static<typeof GrantBody>;

export const AclRow = Type.Object({
  principal: Type.String(),
  ...GrantRow.properties,
  permission: PermissionSchema,
  host: Type.String({ description: "an IP address, or * for all" }),
});
export type AclRow = Static<typeof AclRow>;
export const AclList = PageSchema(AclRow);
export type AclList = Static<typeof AclList>;

export const AclBody = strictObject({
  principal: Name("User:billing, or User:* for all users"),
  ...GrantBody.properties,
  permission: Type.Optional(literals(aclNames(ACL_PERMISSION_CODES), { description: "default ALLOW" })),
  host: Type.Optional(Name("an IP address; default *")),
});
export type AclBody = Static<typeof AclBody>;
export const CreateAclsBody = strictObject({ acls: Type.Array(AclBody, { minItems: 1, maxItems: 10_000 }) });
export type CreateAclsBody = Static<typeof CreateAclsBody>;
/** The ACLs that were created or deleted. */
export const AclsReply = Type.Object({ acls: Type.Array(AclRow) });
export type AclsReply = Static<typeof AclsReply>;

export const AccessCheckReply = Type.Object({
  allowed: Type.Boolean(),
  reason: ReasonSchema,
  acl: Type.Union([AclRow, Type.Null()], { description: "the deciding ACL" }),
  explanation: Type.String(),
  suggested_acl: Type.Union([AclRow, Type.Null()], { description: "would allow it; null if allowed or under a DENY" }),
});
export type AccessCheckReply = Static<typeof AccessCheckReply>;

export const DenialRow = Type.Object({
  principal: Type.String(),
  host: Nullable(Type.String()),
  operation: OperationSchema,
  resource_type: ResourceTypeSchema,
  resource_name: Type.String(),
  /** "super-user": only a super user may change the password of the super user in `resource_name`. */
  reason: ReasonSchema,
  acl: Type.Union([AclRow, Type.Null()], { description: "the DENY ACL that decided" }),
  suggested_acl: Type.Union([AclRow, Type.Null()], { description: "would allow it; null if no ALLOW can" }),
  request: Type.String({ description: "a Kafka API such as Produce, or HTTP" }),
  count: Type.Integer(),
  first_ms: TimeMs,
  last_ms: TimeMs,
});
export type DenialRow = Static<typeof DenialRow>;
export const DenialList = Type.Object({
  ...PageSchema(DenialRow).properties,
  missing_brokers: Type.Array(Type.Integer(), { description: "brokers that did not respond" }),
});
export type DenialList = Static<typeof DenialList>;

export const UserRow = Type.Object({
  name: Type.String(),
  principal: Type.String(),
  mechanisms: Type.Array(Type.String(), { description: "empty for a user without a password, such as an OIDC user" }),
  role: Nullable(RoleSchema),
  super_user: Type.Boolean(),
  acl_count: Type.Integer(),
  disabled: Type.Boolean({ description: "the user cannot authenticate and is denied everything" }),
});
export type UserRow = Static<typeof UserRow>;
export const UserList = PageSchema(UserRow);
export type UserList = Static<typeof UserList>;

export const PutUserBody = strictObject({
  password: Type.Optional(Password),
  role: Type.Optional(Type.Union([RoleSchema, Type.Null()], { description: "null removes the role's ACLs" })),
  disabled: Type.Optional(Type.Boolean({ description: "true also ends its sessions, tokens and connections" })),
});
export type PutUserBody = Static<typeof PutUserBody>;

/** What runs with a user's permissions. Connectors run with the worker's, so they depend on no user. */
export const UserDependents = Type.Object({
  queues: Type.Array(Type.String(), { description: "their dead letters are written on behalf of the user" }),
  queries: Type.Array(Type.String(), { description: "ids of persistent SQL queries" }),
  warnings: Type.Array(Type.String(), { description: "why the lists may be incomplete" }),
});
export type UserDependents = Static<typeof UserDependents>;

export const TransferBody = strictObject({
  to: Type.String({ minLength: 1, maxLength: 255, description: "the new owner's user name" }),
});

export const SIGN_IN_METHODS = ["none", "password", "session", "api-token", "page-token", "oidc", "node"] as const;
/** "none": the server does not authenticate. "node": one of the cluster's own processes. */
export type SignInMethod = (typeof SIGN_IN_METHODS)[number];

export const SessionUser = Type.Object({
  principal: Type.String(),
  host: Nullable(Type.String()),
  method: literals(SIGN_IN_METHODS),
  expires_ms: Nullable(TimeMs),
  has_password: Type.Boolean({ description: "a user of this cluster, who can change it and create API tokens" }),
  sso: Type.Optional(
    Type.Object({
      groups: Type.Array(Type.String(), { description: "the caller's provider groups that the settings name" }),
      former_name: Type.Optional(Type.String({ description: "the JWT's sub claim, whose ACLs apply too" })),
    }),
  ),
  token_id: Type.Optional(Type.String({ description: "the API token that the caller used" })),
  api_token_max_days: Type.Optional(
    Type.Integer({ description: "after an OIDC sign-in: the longest lifetime of a new API token; 0 allows none" }),
  ),
  role: Nullable(RoleSchema),
  super_user: Type.Boolean(),
  allow_if_no_acl: Type.Boolean(),
  reserved: Type.Optional(
    Type.Array(Type.Object({ resource_type: ResourceTypeSchema, resource_name: Type.String() }), {
      description: "resources that need an administrator, or an ACL with their exact name; a final * marks a prefix",
    }),
  ),
  acls: Type.Array(AclRow, { description: "the ACLs that apply to the caller" }),
  scope: Type.Union([Type.Array(GrantRow), Type.Null()], { description: "the limits of the caller's token" }),
  key_limit: Type.Optional(
    Type.Object(
      { keys: Type.Array(Type.String()), key_prefixes: Type.Array(Type.String()), scope: Type.Array(GrantRow) },
      {
        description:
          "for a page token with keys or a subject: the keys of all its grants. The outer `scope` is then empty",
      },
    ),
  ),
});
export type SessionUser = Static<typeof SessionUser>;

export const SessionReply = Type.Object({
  control: Type.Boolean({ description: "whether the caller may control processes" }),
  security: Type.Optional(
    Type.Object(
      {
        sign_in: Type.Array(literals(["password", "oidc"])),
        user: Type.Union([SessionUser, Type.Null()], { description: "null without valid credentials" }),
      },
      { description: "absent on a server without authentication and ACLs" },
    ),
  ),
});
export type SessionReply = Static<typeof SessionReply>;

export const SignInBody = strictObject({ username: Name("user name"), password: Type.String({ maxLength: 1_000 }) });
export type SignInBody = Static<typeof SignInBody>;
export const ChangePasswordBody = strictObject({
  current_password: Type.String({ maxLength: 1_000 }),
  password: Password,
});
export type ChangePasswordBody = Static<typeof ChangePasswordBody>;

export const ApiTokenRow = Type.Object({
  id: Type.String(),
  owner: Type.String(),
  name: Type.String(),
  created_ms: TimeMs,
  expires_ms: TimeMs,
  scope: Type.Union([Type.Array(GrantRow), Type.Null()], { description: "null: all of the owner's permissions" }),
  records_per_s: Type.Optional(Type.Integer({ description: "the rate limit; only a URL token has one" })),
});
export type ApiTokenRow = Static<typeof ApiTokenRow>;
export const ApiTokenList = PageSchema(ApiTokenRow);
export type ApiTokenList = Static<typeof ApiTokenList>;

const GRANTS_MAX = 50;

export const CreateApiTokenBody = strictObject({
  name: Type.String({ minLength: 1, maxLength: 100, description: "a label, such as the program that uses it" }),
  expires_in_days: Type.Optional(
    Type.Integer({
      minimum: 1,
      maximum: 3_650,
      description: "default 90; after an OIDC sign-in, at most vitrine.oidc.api.token.max.days",
    }),
  ),
  scope: Type.Optional(Type.Array(GrantBody, { minItems: 1, maxItems: GRANTS_MAX })),
  url: Type.Optional(
    strictObject({
      topic: Name("instead of scope: creates a URL token, which only writes to this topic, with ?access_token=TOKEN"),
      records_per_s: Type.Optional(Type.Integer({ minimum: 1, maximum: 1_000_000, description: "default 100" })),
    }),
  ),
});
export type CreateApiTokenBody = Static<typeof CreateApiTokenBody>;
export const CreatedApiToken = Type.Object({
  ...ApiTokenRow.properties,
  token: Type.String({ description: "shown only once; send it as Authorization: Bearer TOKEN" }),
});
export type CreatedApiToken = Static<typeof CreatedApiToken>;

/** An empty list is invalid, so that a visitor without keys cannot get an unlimited token by mistake. */
const KeyList = (description: string) =>
  Type.Optional(
    Type.Array(Name("compared with the stored key, as UTF-8"), { minItems: 1, maxItems: 100, description }),
  );

const GrantedTopics = Type.Array(Name("a topic, or a prefix that ends in *"), { minItems: 1, maxItems: GRANTS_MAX });

export const PageGrant = strictObject({
  topics: GrantedTopics,
  operations: Type.Optional(
    Type.Array(literals(["READ", "WRITE", "DESCRIBE"]), { minItems: 1, maxItems: 3, description: "default READ" }),
  ),
  keys: KeyList("limits reading and writing, in all of the topics, to records with these keys or `key_prefixes`"),
  key_prefixes: KeyList("like `keys`; end each with a separator, because user-1 also covers user-10"),
});
export type PageGrant = Static<typeof PageGrant>;

export const CreatePageTokenBody = strictObject({
  ...PageGrant.properties,
  topics: Type.Optional(GrantedTopics),
  grants: Type.Optional(
    Type.Array(PageGrant, {
      minItems: 1,
      maxItems: 100,
      description:
        "instead of topics, operations and keys: several such sets. The token may do what any of them allows",
    }),
  ),
  subject: Type.Optional(
    Type.String({
      minLength: 1,
      maxLength: 255,
      description: "the visitor's id. Each record that the token writes gets it in the header vitrine-sender",
    }),
  ),
  groups: Type.Optional(Type.Array(Name("a consumer group that the page may join"), { maxItems: GRANTS_MAX })),
  expires_in_s: Type.Optional(Type.Integer({ minimum: 1, maximum: 3_600, description: "default 300" })),
});
export type CreatePageTokenBody = Static<typeof CreatePageTokenBody>;
export const CreatedPageToken = Type.Object({ token: Type.String(), expires_ms: TimeMs, expires_in_s: Type.Integer() });
export type CreatedPageToken = Static<typeof CreatedPageToken>;

export function grantRow({ resourceType, resourceName, patternType, operation }: Grant): GrantRow {
  return { resource_type: resourceType, resource_name: resourceName, pattern_type: patternType, operation };
}

export function aclRow(acl: Acl): AclRow {
  return { principal: acl.principal, ...grantRow(acl), permission: acl.permission, host: acl.host };
}

/** Fills in the defaults. A missing resource name becomes empty, which is invalid. */
export function grantOfRow(row: GrantBody): Grant {
  const { resource_type: resourceType, pattern_type: patternType = "LITERAL", operation } = row;
  const resourceName = row.resource_name ?? (resourceType === "CLUSTER" ? CLUSTER_RESOURCE : "");
  return { resourceType, resourceName, patternType, operation };
}

export function aclOfRow(row: AclBody): Acl {
  return { ...grantOfRow(row), principal: row.principal, host: row.host ?? "*", permission: row.permission ?? "ALLOW" };
}
