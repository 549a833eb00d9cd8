/** Session routes: describing the caller, signing in and out, changing the password, and issuing tickets. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import {
  aclRow,
  ChangePasswordBody,
  grantRow,
  rejectRequest,
  SessionReply,
  type SessionUser,
  SignInBody,
  throwProblem,
} from "@vitrine/api";
import { isNode, principalText } from "@vitrine/core";
import { credentialsIn, type Identity, isSameOriginOrNoPage, SIGNED_OUT } from "@vitrine/http-server";
import { isAdministrator, reservedPattern, roleOf } from "@vitrine/security";
import type { FastifyRequest } from "fastify";
import Type from "typebox";
import { unionOf } from "../../access/key-limit.ts";
import { actorOf } from "../../access/caller.ts";
import type { HttpContext } from "../../options.ts";
import { passwordLoginOf } from "../../accounts/accounts.ts";
import type { Authenticator } from "../../accounts/authenticator.ts";
import { INVALID_TOKEN } from "../../accounts/rejections.ts";
import {
  authenticatorOf,
  rejectMethod,
  rejectUnauthenticated,
  requirePasswordLogin,
  unsupported,
} from "../../accounts/requirements.ts";
import { affectsScope } from "../../accounts/token-scope.ts";
import { replies } from "../schemas.ts";

const TICKET_MS = 5 * 60_000;
const TicketReply = Type.Object({
  ticket: Type.String({ description: "single-use; open /?ticket=... within 5 minutes" }),
  expires_ms: Type.Integer(),
});
/** Anonymous callers can send these bodies, so the limits are tight. */
/** Anyone can send a sign-in, so its body has tighter limits than others. */
const BODY_BYTES_MAX = 16 * 1024;
const BODY_IDLE_MS = 10_000;

export const sessionRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const { guard, security } = context;

  app.get("/session", {
    schema: {
      tags: ["security"],
      operationId: "session",
      summary: "Describe the caller: its principal, its permissions and whether it may control processes",
      description: "Without credentials, `security.user` is null. An invalid Authorization header is rejected.",
      security: [],
      response: replies({ 200: SessionReply }, [401, 429, 503]),
    },
    config: { permission: "public" },
    handler({ headers, identity, authenticationFailure }, reply) {
      // A session that cannot be checked now has not ended.
      const isReported = credentialsIn(headers) !== null || authenticationFailure?.problem.status === 503;
      if (authenticationFailure !== null && isReported && !guard.mayControl(headers))
        rejectUnauthenticated(authenticationFailure);
      // HA17: a service is looking up a user that it authenticated earlier.
      const { method, principal } = identity;
      if (method === "node" && !isNode(principal) && security?.authenticator?.mayExist(principal) === false)
        rejectUnauthenticated(INVALID_TOKEN);
      return reply.header("cache-control", "no-store").send(sessionReply(context, { headers, identity }));
    },
  });

  app.post("/session", {
    schema: {
      tags: ["security"],
      operationId: "signIn",
      summary: "Sign in with a password; sets the session cookie",
      security: [],
      body: SignInBody,
      response: replies({ 200: SessionReply }, [400, 401, 403, 415, 422, 429, 501, 503]),
    },
    config: { permission: "public", allowedWhenReadOnly: true, audit: "none", bodyIdleMs: BODY_IDLE_MS },
    bodyLimit: BODY_BYTES_MAX,
    preParsing: async () => void authenticatorOf(context),
    async handler(request, reply) {
      const authenticator = authenticatorOf(context);
      if (!isSameOriginOrNoPage(request.headers))
        rejectMethod("pages from other origins cannot open a session; give them a token from POST /page-tokens");
      const { username, password } = request.body;
      const login = await authenticator.checkPassword(request, username, password);
      if ("problem" in login) rejectUnauthenticated(login);
      const { cookie, identity } = authenticator.signIn(request, login);
      reply.headers({ "set-cookie": cookie, "cache-control": "no-store" });
      return reply.send(sessionReply(context, { headers: request.headers, identity }));
    },
  });

  app.delete("/session", {
    schema: {
      tags: ["security"],
      operationId: "logout",
      summary: "End the browser session",
      security: [],
      response: replies({ 204: Type.Null() }, [403]),
    },
    config: { permission: "public", allowedWhenReadOnly: true, skipsBodyGuard: true, audit: "none" },
    handler(request, reply) {
      const cookie = security?.authenticator ? security.authenticator.signOut(request) : guard.logout(request.headers);
      if (cookie === null) rejectMethod("a session can be ended only from this server's pages; send its Origin header");
      return reply.code(204).header("set-cookie", cookie).send();
    },
  });

  app.put("/session/password", {
    schema: {
      tags: ["security"],
      operationId: "changePassword",
      summary: "Change your password, which ends your other sessions and your page tokens",
      body: ChangePasswordBody,
      response: replies({ 204: Type.Null() }, [400, 401, 403, 415, 422, 429, 501, 503, 504]),
    },
    config: {
      permission: { checkedBy: "requires the caller's current password" },
      audit: "detailed",
      skipsMetadataReload: true,
      bodyIdleMs: BODY_IDLE_MS,
    },
    bodyLimit: BODY_BYTES_MAX,
    preParsing: async () => void authenticatorOf(context),
    async handler(request, reply) {
      const authenticator = authenticatorOf(context);
      const { accounts } = authenticator;
      if (accounts.changePassword === undefined) unsupported("passwords are managed by the attached cluster");
      const { user } = requirePasswordLogin(request.identity, "change a password");
      const { body } = request;
      const checked = await authenticator.checkPassword(request, user, body.current_password);
      if ("problem" in checked) {
        if (checked.problem.status !== 401) rejectUnauthenticated(checked);
        // Clients would interpret a 401 as an expired session.
        const detail = "the current password is wrong";
        rejectRequest("wrong-password", detail);
      }
      await accounts.changePassword(user, body.password, actorOf(request));
      const fingerprint = accounts.fingerprintOf(user);
      if (request.identity.method === "session" && fingerprint !== null)
        reply.header("set-cookie", authenticator.signIn(request, { user, fingerprint }).cookie);
      return reply.code(204).send();
    },
  });

  app.post("/tickets", {
    schema: {
      tags: ["security"],
      operationId: "createTicket",
      summary: "Create a single-use ticket for a browser session",
      security: [{ token: [] }],
      response: replies({ 201: TicketReply }, [401, 403, 501]),
    },
    config: {
      permission: { checkedBy: "requires a password, or the start-up token on a server without authentication" },
      allowedWhenReadOnly: true,
      skipsBodyGuard: true,
      audit: "none",
    },
    handler: (request, reply) =>
      reply
        .code(201)
        .header("cache-control", "no-store")
        .send({ ticket: issueTicket(context, request), expires_ms: TICKET_MS }),
  });
};

function issueTicket({ guard, security }: HttpContext, { headers, identity }: FastifyRequest): string {
  if (security?.authenticator) {
    const login = requirePasswordLogin(identity, "open a session");
    return security.authenticator.issueTicket(login, TICKET_MS, identity.expiresMs);
  }
  if (!guard.mayControl(headers)) throwProblem(guard.controlProblem());
  const detail = "this server has no start-up token; use the gateway";
  return guard.issueTicket(TICKET_MS) ?? rejectRequest("no-token", detail);
}

function sessionReply(context: HttpContext, caller: Pick<FastifyRequest, "headers" | "identity">): SessionReply {
  const { identity, headers } = caller;
  const isAdmitted = identity.method !== "none" && isAdministrator(identity.permissions);
  const control = context.processControl !== null && (isAdmitted || context.guard.mayControl(headers));
  const { authenticator, local } = context.security ?? {};
  if (authenticator === undefined && local?.isEnabled !== true) return { control };
  const methods = authenticator?.oidc ? (["password", "oidc"] as const) : (["password"] as const);
  const user = identity === SIGNED_OUT ? null : sessionUser(identity, authenticator);
  return { control, security: { sign_in: authenticator === undefined ? [] : [...methods], user } };
}

function sessionUser(identity: Identity, authenticator: Authenticator | undefined): SessionUser {
  const managesAccounts = authenticator?.accounts.tokens !== undefined;
  const tokenMaxDays = authenticator?.ssoTokenMaxDays(identity) ?? null;
  const { principal, method, expiresMs, recordLimit } = identity;
  const keyLimit = recordLimit && unionOf(recordLimit.grants.flatMap((grant) => grant.keyLimit ?? []));
  const { acls, isSuperUser, allowIfNoAcl, reserved } = identity.permissions.rules();
  const text = principalText(principal);
  // A page token is given to strangers, who must not learn the names of its creator's other resources.
  const { scope, sso } = principal;
  const shown = scope === undefined ? acls : acls.filter((acl) => affectsScope(acl, scope));
  const shownReserved = reserved
    ?.filter((one) => scope === undefined || affectsScope({ ...reservedPattern(one), operation: "ALL" }, scope))
    .map(({ resourceType, resourceName }) => ({ resource_type: resourceType, resource_name: resourceName }));
  return {
    principal: text,
    host: principal.host ?? null,
    method,
    expires_ms: expiresMs,
    has_password: managesAccounts && passwordLoginOf(identity) !== null,
    ...(sso && {
      sso: { groups: [...sso.groups], ...(sso.formerName !== undefined && { former_name: sso.formerName }) },
    }),
    ...(principal.tokenId !== undefined && { token_id: principal.tokenId }),
    ...(tokenMaxDays !== null && { api_token_max_days: tokenMaxDays }),
    role: roleOf(shown, text),
    super_user: isSuperUser,
    allow_if_no_acl: allowIfNoAcl,
    ...(shownReserved && { reserved: shownReserved }),
    acls: shown.map(aclRow),
    scope: scope?.map(grantRow) ?? null,
    // HA21: a service that reads only `scope` would grant it for every key.
    ...(keyLimit && {
      scope: [],
      key_limit: { keys: [...keyLimit.keys], key_prefixes: [...keyLimit.prefixes], scope: scope?.map(grantRow) ?? [] },
    }),
  };
}
