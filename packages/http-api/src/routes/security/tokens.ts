/** /tokens and /page-tokens. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import {
  ApiTokenList,
  type ApiTokenRow,
  CreateApiTokenBody,
  CreatedApiToken,
  CreatedPageToken,
  CreatePageTokenBody,
  grantRow,
  rejectRequest,
} from "@vitrine/api";
import type { ApiToken } from "@vitrine/core";
import type { Identity } from "@vitrine/http-server";
import { isAdministrator } from "@vitrine/security";
import Type from "typebox";
import { actorOf } from "../../access/caller.ts";
import { querySchema } from "../../http/query.ts";
import type { HttpContext } from "../../options.ts";
import { ListQuery, page } from "../page.ts";
import { replies } from "../schemas.ts";
import { loginOf, passwordLoginOf, type TokenStore } from "../../accounts/accounts.ts";
import { CREDENTIALS_ENDED } from "../../accounts/rejections.ts";
import {
  authenticatorOf,
  rejectMethod,
  rejectUnauthenticated,
  requireScopes,
  unsupported,
} from "../../accounts/requirements.ts";
import { apiTokenScope, pageTokenLimit, pageTokenScope } from "../../accounts/token-scope.ts";
import { newApiToken } from "../../accounts/tokens.ts";
import { DEFAULT_RATE_PER_SECOND } from "../../accounts/url-tokens.ts";

const API_TOKEN_DAYS = 90;
const DAY_MS = 86_400_000;
const PAGE_TOKEN_SECONDS = 300;

export const tokenRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const store = (): TokenStore =>
    authenticatorOf(context).accounts.tokens ?? unsupported("an attached cluster has no API tokens; use a password");

  app.get("/tokens", {
    schema: {
      tags: ["security"],
      operationId: "listTokens",
      summary: "List your API tokens; administrators see those of all users",
      querystring: querySchema({ ...ListQuery.properties, owner: Type.String({ description: "a user name" }) }),
      response: replies({ 200: ApiTokenList }, [401, 422, 501]),
    },
    config: { permission: { checkedBy: "lists the caller's own tokens, or all tokens for an administrator" } },
    handler(request, reply) {
      const { owner } = request.query;
      const tokens = [...store().all().values()].filter(
        (token) => (owner === undefined || token.owner === owner) && mayManage(request.identity, token),
      );
      return page(request, reply, tokens.map(tokenRow), (row) => `${row.owner} ${row.created_ms} ${row.id}`);
    },
  });

  app.post("/tokens", {
    schema: {
      tags: ["security"],
      operationId: "createToken",
      summary: "Create an API token with your permissions or some of them, or a URL token",
      body: CreateApiTokenBody,
      response: replies({ 201: CreatedApiToken }, [400, 401, 403, 415, 422, 501, 503, 504]),
    },
    config: {
      permission: { checkedBy: "requires a password or a session; the token has at most the caller's permissions" },
      audit: "detailed",
    },
    preParsing: async () => void store(),
    async handler(request, reply) {
      const tokens = store();
      const { body } = request;
      const { days, ...creator } = tokenTerms(context, request.identity, body.expires_in_days);
      if ((body.scope ?? body.url) !== undefined) requireScopes(context);
      const scope = apiTokenScope(request.identity, body);
      const rate = body.url && { recordsPerSecond: body.url.records_per_s ?? DEFAULT_RATE_PER_SECOND };
      const createdMs = Date.now();
      const expiresMs = createdMs + days * DAY_MS;
      const { text, stored } = newApiToken({ ...creator, ...rate, name: body.name, createdMs, expiresMs, scope });
      await tokens.change(stored.id, stored, actorOf(request));
      const created: CreatedApiToken = { ...tokenRow(stored), token: text };
      return reply.code(201).header("cache-control", "no-store").send(created);
    },
  });

  app.delete("/tokens/:id", {
    schema: {
      tags: ["security"],
      operationId: "revokeToken",
      summary: "Revoke an API token and the page tokens created with it",
      params: Type.Object({ id: Type.String({ description: "token id" }) }),
      response: replies({ 204: Type.Null() }, [401, 404, 501, 503, 504]),
    },
    config: { permission: { checkedBy: "only the token's owner and administrators find it" }, audit: "detailed" },
    async handler(request, reply) {
      const token = store().all().get(request.params.id);
      // The id is not repeated, because a caller may have sent the whole token by mistake.
      const detail = "you have no API token with this id; GET /tokens lists the ids";
      if (token === undefined || !mayManage(request.identity, token)) rejectRequest("unknown-token", detail);
      await store().change(token.id, null, actorOf(request));
      return reply.code(204).send();
    },
  });

  app.post("/page-tokens", {
    schema: {
      tags: ["security"],
      operationId: "createPageToken",
      summary: "Create a short-lived token for a web page, limited to the named topics, operations and keys",
      body: CreatePageTokenBody,
      response: replies({ 201: CreatedPageToken }, [400, 401, 403, 415, 422, 501]),
    },
    config: { permission: { checkedBy: "the caller must have each requested permission" }, audit: "none" },
    preParsing: async () => void authenticatorOf(context),
    async handler(request, reply) {
      const authenticator = authenticatorOf(context);
      requireScopes(context);
      const { identity } = request;
      const login = identity.method === "page-token" ? null : loginOf(identity);
      if (login === null) rejectMethod("a page token cannot create tokens; use a password or an API token");
      const { body } = request;
      const nowMs = Date.now();
      const requestedMs = nowMs + (body.expires_in_s ?? PAGE_TOKEN_SECONDS) * 1_000;
      const expiresMs = Math.floor(Math.min(requestedMs, identity.expiresMs ?? Infinity));
      const scope = pageTokenScope(identity, body);
      const created: CreatedPageToken = {
        token: authenticator.issuePageToken(login, scope, expiresMs, pageTokenLimit(body, scope)),
        expires_ms: expiresMs,
        expires_in_s: Math.max(0, Math.floor((expiresMs - nowMs) / 1_000)),
      };
      return reply.code(201).header("cache-control", "no-store").send(created);
    },
  });
};

/** HA10, HA12. Call it after reading the body, which a caller can delay until its credentials have been revoked. */
function tokenTerms(
  context: HttpContext,
  identity: Identity,
  requestedDays: number | undefined,
): Pick<ApiToken, "owner" | "sso"> & { readonly days: number } {
  if (!identity.isValid()) rejectUnauthenticated(CREDENTIALS_ENDED);
  const { name: owner, sso = { groups: [] } } = identity.principal;
  if (passwordLoginOf(identity) !== null) return { owner, days: requestedDays ?? API_TOKEN_DAYS };
  const maxDays = authenticatorOf(context).ssoTokenMaxDays(identity);
  if (maxDays === null)
    rejectMethod("a token cannot create an API token; use a password, or sign in to the console and create it there");
  if (maxDays === 0) rejectMethod("SSO users cannot create API tokens, because vitrine.oidc.api.token.max.days is 0");
  const days = requestedDays ?? Math.min(API_TOKEN_DAYS, maxDays);
  if (days <= maxDays) return { owner, sso, days };
  const detail = `expires_in_days is ${days}, but an SSO user may choose at most ${maxDays} (vitrine.oidc.api.token.max.days)`;
  return rejectRequest("token-lifetime", detail);
}

/** A limited API token manages only itself, and a page token nothing. */
function mayManage(identity: Identity, token: ApiToken): boolean {
  if (isAdministrator(identity.permissions)) return true;
  const login = loginOf(identity);
  if (login?.user !== token.owner || identity.method === "page-token") return false;
  return identity.principal.scope === undefined || login.apiTokenId === token.id;
}

function tokenRow({ id, owner, name, createdMs, expiresMs, scope, recordsPerSecond }: ApiToken): ApiTokenRow {
  const rate = recordsPerSecond !== undefined && { records_per_s: recordsPerSecond };
  return {
    id,
    owner,
    name,
    created_ms: createdMs,
    expires_ms: expiresMs,
    scope: scope?.map(grantRow) ?? null,
    ...rate,
  };
}
