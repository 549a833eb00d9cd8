/**
 * The requests that each client sent to Vitrine and got responses to, stored in `docs/sent-requests.json`. The
 * compatibility page's "tested with" data comes from that file. Every client test run is compared with it;
 * `CLIENTS_RECORD=1` updates it instead.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { apiName } from "@vitrine/protocol/types";
import { ROOT } from "../../tools/run-command.ts";
import type { Client } from "./available.ts";
import type { ServedRequests } from "./recording-proxy.ts";

const FILE = join(ROOT, "e2e/tools/docs/sent-requests.json");

export interface SentRequests {
  readonly client: string;
  readonly version: string;
  /** Versions by the name of the request. */
  readonly requests: Readonly<Record<string, readonly number[]>>;
}

/** By the test file that saw it. */
type SentRequestsFile = Record<string, readonly SentRequests[]>;

export function readSentRequests(): SentRequestsFile {
  return JSON.parse(readFileSync(FILE, "utf8")) as SentRequestsFile;
}

/** Throws if a client sent an unrecorded request, which means that the compatibility page is out of date. */
export function checkSent(testFile: string, served: ServedRequests, clients: readonly Client[]): void {
  const seen = clients.flatMap((client) => sentBy(client, served));
  const file = readSentRequests();
  if (process.env["CLIENTS_RECORD"] === "1") {
    write({ ...file, [testFile]: merged(file[testFile] ?? [], seen) });
    return;
  }
  const written = Object.values(file).flat();
  const missing = seen.flatMap((item) => unrecorded(item, written));
  if (missing.length > 0)
    throw new Error(
      `${FILE} does not have all that clients send: ${missing.join(", ")}. Run the client tests with CLIENTS_RECORD=1, then node e2e/tools/docs/compatibility.ts.`,
    );
}

/** Merges per request and retains unseen ones, because some requests are sent only after rare failures. */
function merged(written: readonly SentRequests[], seen: readonly SentRequests[]): readonly SentRequests[] {
  const others = written.filter((item) => !seen.some((one) => one.client === item.client));
  const updated = seen.map((item) => {
    const before = written.find((one) => one.client === item.client && one.version === item.version);
    const requests = Object.entries({ ...before?.requests, ...item.requests });
    return { ...item, requests: Object.fromEntries(sorted(requests, ([name]) => name)) };
  });
  return sorted([...others, ...updated], (item) => item.client);
}

function write(file: SentRequestsFile): void {
  const text = JSON.stringify(Object.fromEntries(sorted(Object.entries(file), ([name]) => name)), null, 2);
  const oneLineLists = text.replaceAll(/\[[\s\d,]*\]/g, (list) => list.replaceAll(/\s+/g, "").replaceAll(",", ", "));
  writeFileSync(FILE, `${oneLineLists}\n`);
}

function sentBy(client: Client, served: ServedRequests): SentRequests[] {
  const versions = new Map<number, Set<number>>();
  for (const [name, keys] of served) {
    if (!client.isNamed(name)) continue;
    for (const [key, found] of keys) versions.set(key, new Set([...(versions.get(key) ?? []), ...found]));
  }
  if (versions.size === 0) return [];
  const requests = sorted([...versions], ([key]) => key).map(
    ([key, found]) => [apiName(key), sorted([...found], (version) => version)] as const,
  );
  return [{ client: client.label, version: client.version, requests: Object.fromEntries(requests) }];
}

function unrecorded(seen: SentRequests, written: readonly SentRequests[]): string[] {
  const known = written.filter((item) => item.client === seen.client && item.version === seen.version);
  // kcat comes from the host, so its version may differ from the recorded one.
  if (known.length === 0 && seen.client === "kcat") return [];
  return Object.entries(seen.requests).flatMap(([name, versions]) =>
    versions
      .filter((version) => !known.some((item) => item.requests[name]?.includes(version)))
      .map((version) => `${seen.client} ${seen.version} ${name} v${version}`),
  );
}

function sorted<T>(items: readonly T[], by: (item: T) => string | number): T[] {
  return items.toSorted((a, b) => (by(a) < by(b) ? -1 : by(a) > by(b) ? 1 : 0));
}
