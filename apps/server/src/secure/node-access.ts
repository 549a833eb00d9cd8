/** HTTP requests from the supervisor or the gateway to the cluster's own API. */
import { readFileSync } from "node:fs";
import { httpSchemeOf, type Settings } from "./secure-settings.ts";

export interface NodeAccess {
  readonly secret: string;
  /** Absent if nothing is secured. */
  readonly security?: Settings | undefined;
}

/** A `fetch` that acts as the cluster itself. */
export function fetchAsNode({ secret, security }: NodeAccess): typeof fetch {
  if (security === undefined) return (input, init) => fetch(input, init);
  return async (input, init) => {
    const { nodeAuthorization, nodeFetch } = await import("@vitrine/security/authentication");
    if (httpSchemeOf(security) === "https") return nodeFetch({ secret, ca: authorityOf(security) })(input, init);
    const headers = new Headers(init?.headers);
    headers.set("authorization", nodeAuthorization(secret));
    return fetch(input, { ...init, headers });
  };
}

/** Returns a function that reports whether a topic exists; false if the API does not respond. */
export function topicCheck(url: string, access: NodeAccess): (topic: string) => Promise<boolean> {
  return async (topic) => {
    const response = await fetchAsNode(access)(`${url}/v1/topics/${topic}`).catch(() => null);
    await response?.arrayBuffer().catch(() => {});
    return response?.ok === true;
  };
}

function authorityOf(security: Settings): string {
  const location = security["ssl.truststore.location"];
  return location === undefined ? (security["ssl.truststore.certificates"] ?? "") : readFileSync(location, "utf8");
}
