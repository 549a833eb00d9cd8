/** `vitrine container --health-check`: exits with 0 if the container's broker and gateway are ready, otherwise 1. */
import { livingOf, readLock } from "../data-directory/cluster-lock.ts";
import { dataDirOf, readImageSettings } from "./image-settings.ts";

const TIMEOUT_MS = 3_000;

export async function healthCheck(): Promise<void> {
  const problem = await findProblem();
  process.stdout.write(problem === null ? "healthy\n" : `unhealthy: ${problem}\n`);
  process.exitCode = problem === null ? 0 : 1;
}

async function findProblem(): Promise<string | null> {
  const settings = readImageSettings(process.env);
  if (!settings.ok) return settings.sentence;
  const dataDir = dataDirOf(settings.value);
  const lock = readLock(dataDir);
  if (lock === null || livingOf([lock]).length === 0) return `no cluster is running in ${dataDir}`;
  if (lock.ready === null) return "the cluster is starting";
  const { brokers, gateway } = lock.ready;
  const problems = await Promise.all([
    ...brokers.map(({ id, http }) => probe(`broker ${id}`, http)),
    probe("the gateway", gateway),
  ]);
  return problems.find((problem) => problem !== null) ?? null;
}

async function probe(name: string, url: string): Promise<string | null> {
  try {
    const response = await fetch(`${url}/readyz`, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    const body = await response.text();
    return response.ok ? null : `${name} is not ready: ${body.trim()}`;
  } catch {
    return `${name} does not respond at ${url}`;
  }
}
