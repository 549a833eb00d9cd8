/** /users. A user is a name that has SCRAM credentials, ACLs or API tokens, or is disabled. See SPEC.md. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { PutUserBody, rejectRequest, UserList, UserRow } from "@vitrine/api";
import { saltPassword, SCRAM_MECHANISMS } from "@vitrine/security/authentication";
import { type Acl, aclKey, ANONYMOUS, isBlocked, type Principal, userNames } from "@vitrine/core";
import { actorOf, ADMINISTRATOR_ONLY } from "@vitrine/http-server";
import { type Admin, KafkaError } from "@vitrine/kafka-client";
import { aclsOfRole, hasRole, type Role, roleOf, ROLES } from "@vitrine/security";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { checkIfMatch, IfMatchHeaders, tagOf } from "../../http/if-match.ts";
import { querySchema } from "../../http/query.ts";
import { ListQuery, page } from "../page.ts";
import { replies } from "../schemas.ts";
import type { UserStore } from "../../accounts/accounts.ts";
import { cursorKey, DESCRIBE_CLUSTER } from "./acls.ts";
import { deleteAcls, listAcls } from "../../accounts/admin/all-acls.ts";
import { awaitVisible } from "../../accounts/admin/propagation.ts";

interface User {
  readonly name: string;
  /** Kafka's SCRAM mechanism codes. */
  readonly mechanisms: number[];
  readonly acls: Acl[];
}

const USER_TYPE = "User:";
const NAME_CHARACTERS_MAX = 255;
export const UserParams = Type.Object({ name: Type.String({ description: "user name, without User:" }) });

export const userRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const { security } = context;
  const { local, users: store, authenticator } = security ?? {};
  const isSuperUser = (name: string) =>
    local?.isEnabled === true && local.authorizer.isSuperUser({ type: "User", name });
  const rowOf = ({ name, mechanisms, acls }: User): UserRow => ({
    name,
    principal: USER_TYPE + name,
    mechanisms: mechanisms.map((mechanism) => (mechanism === 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512")).toSorted(),
    role: roleOf(acls, USER_TYPE + name),
    super_user: isSuperUser(name),
    acl_count: acls.length,
    disabled: isBlocked(store?.stateOf(name)),
  });
  /** The controller's error for BA9 would suggest adding an ACL, which cannot help. */
  const explainSuperUser = (name: string) => (error: unknown) => {
    const isDenied = error instanceof KafkaError && error.failure.error === "CLUSTER_AUTHORIZATION_FAILED";
    if (!isDenied || !isSuperUser(name)) throw error;
    rejectSuperUser(name);
  };
  /** US5. The node sends these changes itself, so the controller does not check the caller. */
  const checkCaller = (caller: Principal, name: string, action: "enable" | "disable" | "delete") => {
    if (action !== "enable" && caller.type === "User" && userNames(caller.name, caller.sso).includes(name)) {
      const detail = `you are signed in as ${name}; sign in as another administrator to ${action} this user`;
      rejectRequest("own-user", detail, { title: `Cannot ${action} your own user` });
    }
    if (isSuperUser(name) && (caller.scope !== undefined || !local?.authorizer.isSuperUser(caller)))
      rejectSuperUser(name);
  };
  const readUser = async (admin: Admin, name: string) => (await readUsers(admin, store, name)).get(name);
  const userTag = (user: User) => tagOf([rowOf(user), user.acls.map(aclKey).toSorted()]);
  const checkUnchanged = (request: FastifyRequest, name: string, user: User | undefined) =>
    checkIfMatch(request, user === undefined ? null : userTag(user), `the credentials and ACLs of user ${name}`);
  app.get("/users", {
    schema: {
      tags: ["security"],
      operationId: "listUsers",
      summary: "List the users that have a password, ACLs or API tokens, or are disabled",
      querystring: querySchema(ListQuery.properties),
      response: replies({ 200: UserList }, [422, 503]),
    },
    config: { permission: DESCRIBE_CLUSTER, describesCluster: true },
    async handler(request, reply) {
      const users = await readUsers(request.admin, store);
      return page(request, reply, Array.from(users.values(), rowOf), ({ name }) => cursorKey(name));
    },
  });
  app.get("/users/:name", {
    schema: {
      tags: ["security"],
      operationId: "describeUser",
      summary: "Describe a user",
      params: UserParams,
      response: replies({ 200: UserRow }, [404, 503]),
    },
    config: { permission: DESCRIBE_CLUSTER, describesCluster: true },
    async handler({ admin, params: { name } }, reply) {
      const user = (await readUser(admin, name)) ?? rejectUnknown(name);
      return reply.headers({ "cache-control": "no-store", etag: userTag(user) }).send(rowOf(user));
    },
  });
  app.put("/users/:name", {
    schema: {
      tags: ["security"],
      operationId: "putUser",
      summary: "Create, disable or enable a user, or change its password or role",
      description: "An omitted field is unchanged. With `If-None-Match: *`, an existing user is rejected with 412.",
      params: UserParams,
      headers: Type.Object({
        ...IfMatchHeaders.properties,
        "if-none-match": Type.Optional(Type.String({ description: "*: only create the user" })),
      }),
      body: PutUserBody,
      response: replies({ 200: UserRow, 201: UserRow }, [400, 409, 412, 415, 422, 501, 503]),
    },
    config: { permission: ADMINISTRATOR_ONLY, audit: "detailed" },
    async handler(request, reply) {
      const { admin, headers, principal } = request;
      const { name } = request.params;
      const actor = actorOf(request);
      const { password, role, disabled } = request.body;
      checkName(name, password !== undefined);
      const before = await readUser(admin, name);
      checkUnchanged(request, name, before);
      if (before !== undefined && headers["if-none-match"] === "*")
        rejectRequest("user-exists", `user ${name} already exists`);
      const status = store?.stateOf(name)?.status ?? "enabled";
      const isRecreated = status === "deleted" && disabled === undefined && (password !== undefined || Boolean(role));
      const enables = isRecreated || (disabled === false && status !== "enabled");
      if (disabled || enables) checkCaller(principal, name, enables ? "enable" : "disable");
      if (before === undefined && password === undefined && !role && !disabled && !enables)
        rejectInvalid("a new user needs a password or a role");
      // A cluster without an authorizer rejects this, and then the password must not have been set.
      if (role) await admin.describeAcls({ principal: USER_TYPE + name });
      if (disabled) await (store ?? rejectUnsupported("disable a user")).change(name, "disable", actor);
      if (password !== undefined) await setPassword(admin, name, password).catch(explainSuperUser(name));
      const acls = role === undefined ? (before?.acls ?? []) : await setRole(admin, name, before?.acls ?? [], role);
      if (enables) await store?.change(name, "enable", actor);
      const mechanisms = password === undefined ? (before?.mechanisms ?? []) : [...SCRAM_MECHANISMS];
      await awaitVisible(admin, async () => {
        const { mechanisms: stored = [], acls: listed = [] } = (await readUser(admin, name)) ?? {};
        return (
          stored.length === mechanisms.length &&
          new Set(listed.map(aclKey)).symmetricDifference(new Set(acls.map(aclKey))).size === 0
        );
      });
      return reply.code(before === undefined ? 201 : 200).send(rowOf({ name, mechanisms, acls }));
    },
  });
  app.delete("/users/:name", {
    schema: {
      tags: ["security"],
      operationId: "deleteUser",
      summary: "Delete a user with its ACLs and API tokens, and end its sessions and connections",
      description: "Its queues and queries stop until they are transferred; `GET /users/{name}/dependents` lists them.",
      params: UserParams,
      headers: IfMatchHeaders,
      response: replies({ 204: Type.Null() }, [404, 409, 412, 503]),
    },
    config: { permission: ADMINISTRATOR_ONLY, audit: "detailed" },
    async handler(request, reply) {
      const { admin, principal } = request;
      const { name } = request.params;
      const actor = actorOf(request);
      const user = await readUser(admin, name);
      checkUnchanged(request, name, user);
      if (user === undefined) {
        // Nothing is stored about an SSO user whose permissions come from its groups.
        if (store === undefined || authenticator?.mayExist({ name }) !== true) rejectUnknown(name);
        checkName(name, false);
      }
      checkCaller(principal, name, "delete");
      await store?.change(name, "delete", actor);
      const keepsDenials = store === undefined && (await deleteWithKafkaRequests(admin, user!));
      await awaitVisible(admin, async () => {
        const { mechanisms = [], acls = [] } = (await readUser(admin, name)) ?? {};
        return mechanisms.length === 0 && acls.every(({ permission }) => permission === "DENY" && keepsDenials);
      });
      return reply.code(204).send();
    },
  });
};

/** US6: the name may still authenticate, so the DENYs that limit what all users may do must stay. True if they do. */
async function deleteWithKafkaRequests(admin: Admin, { name, mechanisms, acls }: User): Promise<boolean> {
  // Kafka accepts one change per user in a request.
  for (const mechanism of mechanisms) await admin.deleteScramCredentials([{ name, mechanism }]);
  if (acls.length === 0) return false;
  const principal = USER_TYPE + name;
  await deleteAcls(admin, { principal, permission: "ALLOW" });
  const shared = await listAcls(admin, { principal: "User:*", permission: "ALLOW" });
  if (shared.length === 0) await deleteAcls(admin, { principal });
  return shared.length > 0;
}

/** With `only`, other users' ACLs are not read. */
async function readUsers(admin: Admin, store: UserStore | undefined, only?: string): Promise<Map<string, User>> {
  const [credentials, acls] = await Promise.all([
    admin.listScramCredentials(),
    listAcls(admin, only === undefined ? {} : { principal: USER_TYPE + only }).catch((error: unknown) => {
      if (error instanceof KafkaError && error.failure.error === "SECURITY_DISABLED") return [];
      throw error;
    }),
  ]);
  const users = new Map<string, User>();
  const userOf = (name: string) => users.get(name) ?? users.set(name, { name, mechanisms: [], acls: [] }).get(name)!;
  for (const name of store?.names() ?? []) userOf(name);
  for (const { name, mechanism } of credentials) userOf(name).mechanisms.push(mechanism);
  for (const acl of acls)
    if (acl.principal.startsWith(USER_TYPE) && acl.principal !== "User:*")
      userOf(acl.principal.slice(USER_TYPE.length)).acls.push(acl);
  return users;
}

async function setPassword(admin: Admin, name: string, password: string): Promise<void> {
  for (const mechanism of SCRAM_MECHANISMS)
    await admin.upsertScramCredentials([{ name, ...(await saltPassword(password, mechanism)) }]);
}

/** Replaces the ACLs of the user's roles and leaves its others. Returns the user's ACLs afterwards. */
async function setRole(admin: Admin, name: string, acls: readonly Acl[], role: Role | null): Promise<Acl[]> {
  const principal = USER_TYPE + name;
  const isStorable = (acl: Acl) => acl.resourceType !== "SUBJECT" || admin.engine.extensions.has("subject-acls");
  const wanted = role === null ? [] : aclsOfRole(role, principal).filter(isStorable);
  // What remains of a role after one of its ACLs was deleted must not outlast a demotion or restrict an administrator.
  const isReplaced = (acl: Acl) => role === "admin" || (role !== null && acl.permission === "ALLOW");
  const replaced = ROLES.flatMap((one) =>
    hasRole(acls, principal, one) ? aclsOfRole(one, principal) : aclsOfRole(one, principal).filter(isReplaced),
  );
  const obsolete = new Set(replaced.map(aclKey)).difference(new Set(wanted.map(aclKey)));
  // In this order, administrators who change their own role keep their permission until the last step.
  await admin.createAcls(wanted);
  await admin.deleteAcls(acls.filter((acl) => obsolete.has(aclKey(acl))));
  const retained = acls.filter((acl) => !obsolete.has(aclKey(acl)));
  return [...new Map([...retained, ...wanted].map((acl) => [aclKey(acl), acl])).values()];
}

function checkName(name: string, hasPassword: boolean): void {
  const quoted = JSON.stringify(name.slice(0, NAME_CHARACTERS_MAX));
  if (name === "" || name.length > NAME_CHARACTERS_MAX || name.trim() !== name || /\p{Cc}/u.test(name))
    rejectInvalid(
      `a user name has 1 to ${NAME_CHARACTERS_MAX} characters, without control characters or surrounding spaces, not ${quoted}`,
    );
  if (name === "*") rejectInvalid("* is not a user name; to give all users a permission, add an ACL for User:*");
  if (name.startsWith(USER_TYPE)) rejectInvalid(`give the user name without the prefix ${USER_TYPE}, not ${quoted}`);
  if (hasPassword && name === ANONYMOUS.name)
    rejectInvalid("ANONYMOUS is the name of unauthenticated clients; choose another");
  if (hasPassword && name.includes(":"))
    rejectInvalid(`HTTP Basic authentication cannot send the user name ${quoted}; choose one without a colon`);
}

function rejectUnsupported(action: string): never {
  const detail = `cannot ${action} on an attached or unsecured cluster; use DENY ACLs, or vitrine up --secure`;
  return rejectRequest("user-states-unsupported", detail);
}

function rejectSuperUser(name: string): never {
  const detail = `${name} is in super.users, so only a super user can change or delete it, and not with a limited token`;
  return rejectRequest("super-user-required", detail);
}

function rejectInvalid(detail: string): never {
  return rejectRequest("invalid-user", detail);
}

function rejectUnknown(name: string): never {
  return rejectRequest("unknown-user", `user ${name} does not exist`);
}
