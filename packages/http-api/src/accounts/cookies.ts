/** The names and attributes of a server's cookies, and the rule against cross-site request forgery (HA7, HA8). */
import { hash } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { cookieValue, isSameOriginOrNoPage } from "@vitrine/http-server";

export interface CookieSite {
  readonly clusterId: string;
  readonly pathPrefix: string;
  readonly isHttps: boolean;
}

export class Cookie {
  readonly #name: string;
  readonly #attributes: string;

  constructor(name: string, sameSite: "Strict" | "Lax", { clusterId, pathPrefix, isHttps }: CookieSite) {
    // `__Host-` requires `Path=/`, which would send the cookie to the other applications behind a proxy.
    const prefix = isHttps ? (pathPrefix === "" ? "__Host-" : "__Secure-") : "";
    this.#name = `${prefix}${name}_${hash("sha256", `${clusterId} ${pathPrefix}`).slice(0, 12)}`;
    this.#attributes = `Path=${pathPrefix || "/"}; HttpOnly; SameSite=${sameSite}${isHttps ? "; Secure" : ""}`;
  }

  read(headers: IncomingHttpHeaders): string | undefined {
    return headers.cookie === undefined ? undefined : cookieValue(headers.cookie, this.#nameFor(headers));
  }

  /** A Set-Cookie value. */
  set(headers: IncomingHttpHeaders, value: string, maxAgeMs: number): string {
    return `${this.#nameFor(headers)}=${value}; ${this.#attributes}; Max-Age=${Math.floor(maxAgeMs / 1_000)}`;
  }

  clear(headers: IncomingHttpHeaders): string {
    return this.set(headers, "", 0);
  }

  /** Cookies ignore ports, but the gateway and each broker have their own sessions. */
  #nameFor({ host = "" }: IncomingHttpHeaders): string {
    const port = /:(\d{1,5})$/.exec(host)?.[1];
    return port === undefined ? this.#name : `${this.#name}_${port}`;
  }
}

/** `SameSite` is not enough, because a page on another port of this host is the same site. */
export function mayUseSessionCookie(method: string, headers: IncomingHttpHeaders): boolean {
  const site = headers["sec-fetch-site"];
  if (site === "same-origin") return true;
  if (site !== undefined && site !== "none") return false;
  return headers.origin === undefined ? method === "GET" || method === "HEAD" : isSameOriginOrNoPage(headers);
}
