/** /oidc/login and /oidc/callback: console sign-in with an OpenID Connect provider. */
import type { FastifyPluginAsyncTypebox } from "@fastify/type-provider-typebox";
import { rejectRequest } from "@vitrine/api";
import { loginEpoch, userNames } from "@vitrine/core";
import Type from "typebox";
import { withoutPrefix } from "../../http/path-prefix.ts";
import { querySchema } from "../../http/query.ts";
import { NOT_LOADED } from "../../accounts/rejections.ts";
import { authenticatorOf, rejectUnauthenticated, unsupported } from "../../accounts/requirements.ts";

export const oidcRoutes: FastifyPluginAsyncTypebox = async (app) => {
  const { context } = app;
  const enabled = () => {
    const authenticator = authenticatorOf(context);
    const oidc = authenticator.oidc ?? unsupported("OIDC sign-in is not configured; set vitrine.oidc.issuer.url");
    return { authenticator, oidc };
  };

  app.get("/oidc/login", {
    schema: {
      hide: true,
      querystring: querySchema({ next: Type.String({ maxLength: 2_000 }) }),
    },
    config: { permission: "public" },
    async handler(request, reply) {
      const { authenticator, oidc } = enabled();
      // The callback is served at the root, also for a cluster under /clusters/NAME.
      const base = context.pathPrefix.slice(authenticator.pathPrefix.length);
      const next = base + localPath(withoutPrefix(request.query.next ?? "/", context.pathPrefix));
      const { location, cookie } = await oidc.begin(request.headers, next).catch((error: unknown) => {
        authenticator.logFailure(`OIDC discovery failed: ${reasonOf(error)}`, authenticator.addressOf(request));
        const detail = "the identity provider's configuration cannot be loaded; the server's log has the reason";
        return rejectRequest("oidc-unavailable", detail);
      });
      return reply.headers({ "set-cookie": cookie, "cache-control": "no-store" }).redirect(location, 303);
    },
  });

  app.get("/oidc/callback", {
    schema: {
      hide: true,
      querystring: Type.Object({}, { additionalProperties: true }),
    },
    config: { permission: "public" },
    async handler(request, reply) {
      const { authenticator, oidc } = enabled();
      if (!authenticator.accounts.isLoaded()) rejectUnauthenticated(NOT_LOADED);
      reply.headers({ "set-cookie": oidc.cookie.clear(request.headers), "cache-control": "no-store" });
      const fail = (reason: string, fragment = "oidc-failed") => {
        authenticator.logFailure(`OIDC sign-in failed: ${reason}`, authenticator.addressOf(request));
        // The console explains the fragment.
        return reply.redirect(`/#${fragment}`, 303);
      };
      try {
        const { user, next } = await oidc.finish(request.headers, new URL(request.url, "http://x").search);
        if (!user.ok) return fail(user.reason, user.isOutsideGroups && "oidc-not-allowed");
        if (loginEpoch(authenticator.accounts.users?.stateOf, userNames(user.subject, user.sso)) === null)
          return fail(`${user.subject} is disabled or deleted; run vitrine users enable`, "oidc-disabled");
        const login = authenticator.providerLogin(user.subject, user.sso);
        if (login === null)
          return fail(`${user.subject} is reserved for a local user, who must sign in with a password`);
        return reply.header("set-cookie", authenticator.signIn(request, login).cookie).redirect(next, 303);
      } catch (error) {
        return fail(reasonOf(error));
      }
    },
  });
};

/** Browsers read `//host` and `/\host` as another server, and ignore tabs and line breaks in between. */
export function localPath(next: string): string {
  return /^\/(?![/\\])[!-~]*$/.test(next) ? next : "/";
}

/** Includes the provider's error code and the cause's message, but no response body, which may contain tokens. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return "unknown error";
  const code = "error" in error && typeof error.error === "string" ? ` (${error.error})` : "";
  return `${error.message}${code}${error.cause instanceof Error ? `: ${error.cause.message}` : ""}`;
}
