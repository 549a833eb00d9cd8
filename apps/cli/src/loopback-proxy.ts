/**
 * With `NODE_USE_ENV_PROXY=1`, Node sends even loopback requests to the proxy in `HTTP_PROXY`. That proxy cannot reach
 * the cluster's processes, and must not see their credentials.
 */
import type { Agent, AgentOptions } from "node:http";

/** `proxyEnv` is missing from the pinned `@types/node`. */
type ProxyAgent = Agent & { readonly options: AgentOptions & { readonly proxyEnv?: NodeJS.ProcessEnv } };

/** `node:http` matches an IPv6 address without brackets, and `fetch` with them. */
const LOOPBACK_HOSTS = ["localhost", "127.0.0.1", "::1", "[::1]"];
const PROXY_VARIABLES = ["http_proxy", "HTTP_PROXY", "https_proxy", "HTTPS_PROXY"] as const;

/** Applies to this process, and to the processes and threads that it starts. */
export function bypassProxyForLoopback(): void {
  const { env } = process;
  const listed = env["no_proxy"] || env["NO_PROXY"] || "";
  if (listed === "*" || !PROXY_VARIABLES.some((name) => env[name])) return;
  const hosts = new Set([...listed.split(/[,\s]+/).filter(Boolean), ...LOOPBACK_HOSTS]);
  env["no_proxy"] = env["NO_PROXY"] = [...hosts].join(",");

  // `fetch` reads the list for each request, but the global agents have read it at start-up.
  for (const module of [process.getBuiltinModule("node:http"), process.getBuiltinModule("node:https")]) {
    const { options } = module.globalAgent as ProxyAgent;
    if (options.proxyEnv !== undefined) module.globalAgent = new module.Agent(options);
  }
}
