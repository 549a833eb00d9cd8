/** `vitrine container --health-check`: exits with 0 if the container's node and gateway are ready, otherwise 1. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { INTERNAL_SERVER_NAME } from "@vitrine/core";
import { runningPids, readLock } from "../data-directory/cluster-lock.ts";
import { hostPort, reachable } from "../layout/layout.ts";
import { dataDirOf, readImageSettings } from "./image-settings.ts";
import { dedicatedControllerIn } from "./member/member-volume.ts";

const TIMEOUT_MS = 3_000;

/** With `needsSync`, the node must also have caught up (CM12). */
export async function healthCheck(needsSync: boolean): Promise<void> {
  const problem = await findProblem(needsSync);
  process.stdout.write(problem === null ? "healthy\n" : `unhealthy: ${problem}\n`);
  process.exitCode = problem === null ? 0 : 1;
}

async function findProblem(needsSync: boolean): Promise<string | null> {
  const settings = readImageSettings(process.env);
  if (!settings.ok) return settings.message;
  const dataDir = dataDirOf(settings.value);
  const lock = readLock(dataDir);
  if (lock === null || runningPids([lock]).length === 0) return `no cluster is running in ${dataDir}`;
  if (needsSync && lock.ready === null) return "the node has not joined the cluster yet";
  if (!lock.ready?.brokers.length) {
    const controller = dedicatedControllerIn(dataDir);
    if (controller)
      return (await import("./member/voter-probe.ts")).voterProblem(controller.address, controller.secret);
  }
  if (lock.ready === null) return "the cluster is starting";
  const { brokers, gateway, security } = lock.ready;
  // The URLs of a secured cluster may have a name that resolves only outside the container.
  const boundHost = reachable(brokers[0]!.controller.replace(/^\[?(.*?)\]?:\d+$/, "$1"));
  const local = (url: string) => (security ? `https://${hostPort(boundHost, Number(/\d+$/.exec(url)))}` : url);
  const problems = await Promise.all([
    ...brokers.map(({ id, http }) =>
      probe(`broker ${id}`, local(http), security?.ca_file, needsSync ? "?sync=broker" : ""),
    ),
    probe("the gateway", local(gateway), security?.ca_file),
  ]);
  return problems.find((problem) => problem !== null) ?? null;
}

async function probe(name: string, url: string, caFile: string | undefined, query = ""): Promise<string | null> {
  try {
    // With certificates that only KAFKA_* variables configure, the CA is unknown. The probe sends no credentials.
    const tls = caFile ? { ca: readFileSync(caFile), servername: INTERNAL_SERVER_NAME } : { rejectUnauthorized: false };
    const { get } = url.startsWith("https:") ? await import("node:https") : await import("node:http");
    const request = get(`${url}/readyz${query}`, { ...tls, agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    request.on("error", () => {});
    const body = await text(response);
    return response.statusCode === 200 ? null : `${name} is not ready: ${body.trim()}`;
  } catch {
    return `${name} does not respond at ${url}`;
  }
}
