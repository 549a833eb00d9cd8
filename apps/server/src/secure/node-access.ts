/** HTTP requests from the supervisor or the gateway to the cluster's own API. */
import { readFileSync } from "node:fs";
import type { RequestOptions } from "node:https";
import { FAULTS_HEADER } from "@vitrine/api";
import { httpSchemeOf, type Settings } from "./secure-settings.ts";

const CHECK_TIMEOUT_MS = 120_000;

export interface NodeAccess {
  readonly secret: string;
  /** Absent if nothing is secured. */
  readonly security?: Settings | undefined;
}

/** A `fetch` that acts as the cluster itself, so fault rules do not apply to it. */
export function fetchAsNode({ secret, security }: NodeAccess): typeof fetch {
  return async (input, given) => {
    const headers = new Headers(given?.headers);
    headers.set(FAULTS_HEADER, "off");
    const init = { ...given, headers };
    if (security === undefined) return fetch(input, init);
    const { nodeAuthorization, nodeFetch } = await import("@vitrine/security/authentication");
    if (httpSchemeOf(security) === "https") return nodeFetch({ secret, ca: authorityOf(security) })(input, init);
    headers.set("authorization", nodeAuthorization(secret));
    return fetch(input, init);
  };
}

/**
 * Returns a function that reports whether a topic exists; false if the API does not respond. It avoids `fetch`, which
 * costs as much to load as the rest of a supervisor.
 */
export function topicCheck(url: string, access: NodeAccess): (topic: string) => Promise<boolean> {
  return async (topic) => (await statusOf(`${url}/v1/topics/${topic}`, access).catch(() => null)) === 200;
}

async function statusOf(url: string, { secret, security }: NodeAccess): Promise<number | undefined> {
  const isHttps = url.startsWith("https:");
  const options: RequestOptions = { signal: AbortSignal.timeout(CHECK_TIMEOUT_MS) };
  if (security !== undefined) {
    const { nodeAuthorization, nodeTlsOptions } = await import("@vitrine/security/authentication");
    options.headers = { authorization: nodeAuthorization(secret) };
    if (isHttps) Object.assign(options, nodeTlsOptions({ ca: authorityOf(security) }));
  }
  const { get } = isHttps ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");
  return new Promise((resolve, reject) => {
    get(url, options, (response) => resolve(response.resume().statusCode)).on("error", reject);
  });
}

function authorityOf(security: Settings): string {
  const location = security["ssl.truststore.location"];
  return location === undefined ? (security["ssl.truststore.certificates"] ?? "") : readFileSync(location, "utf8");
}
