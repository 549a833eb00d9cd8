/** HTTP requests from the supervisor or the gateway to the cluster's own API. */
import { readFileSync } from "node:fs";
import { FAULTS_HEADER } from "@vitrine/api";
import { type Send, sendRequest } from "../api-client/send-request.ts";
import type { Settings } from "./secure-settings.ts";

const CHECK_TIMEOUT_MS = 120_000;

export interface NodeAccess {
  readonly secret: string;
  /** Absent if nothing is secured. */
  readonly security?: Settings | undefined;
}

/** Acts as the cluster itself, so fault rules do not apply. */
export function sendAsNode({ secret, security }: NodeAccess, ownHeaders: Record<string, string> = {}): Send {
  return async (url, request) => {
    const headers = { ...request.headers, ...ownHeaders, [FAULTS_HEADER]: "off" };
    if (security === undefined) return sendRequest(url, { ...request, headers });
    const { nodeAuthorization, nodeTlsOptions } = await import("@vitrine/security/authentication");
    const tls = url.startsWith("https:") ? nodeTlsOptions({ ca: authorityOf(security) }) : {};
    return sendRequest(url, { ...request, headers: { ...headers, authorization: nodeAuthorization(secret) } }, tls);
  };
}

/** Returns a function that reports whether a topic exists; false if the API does not respond. */
export function topicCheck(url: string, access: NodeAccess): (topic: string) => Promise<boolean> {
  return async (topic) => {
    try {
      const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
      const response = await sendAsNode(access)(`${url}/v1/topics/${topic}`, { signal });
      await response.text();
      return response.status === 200;
    } catch {
      return false;
    }
  };
}

function authorityOf(security: Settings): string {
  const location = security["ssl.truststore.location"];
  return location === undefined ? (security["ssl.truststore.certificates"] ?? "") : readFileSync(location, "utf8");
}
