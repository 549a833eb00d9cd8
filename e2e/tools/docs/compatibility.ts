/**
 * Generates the tables of apps/docs/reference/compatibility.md from the advertised versions (protocol), the handlers
 * (broker) and the requests that real clients sent (sent-requests.json, recorded by the client tests).
 * `node e2e/tools/docs/compatibility.ts` updates the page, and a test checks that it is current.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { API_TABLE, CLIENT_ADVERTISED, isServed } from "@vitrine/protocol/types";
import { HANDLERS } from "../../../packages/broker/src/handlers/index.ts";
import { readSentRequests } from "../../references/clients/sent-requests.ts";
import { ROOT } from "../run-command.ts";
import { markdownTable, replaceSection } from "./marked-section.ts";

export const PAGE_FILE = join(ROOT, "apps/docs/reference/compatibility.md");

/** Returns the page with its generated sections updated. */
export function compatibilityPage(page: string): string {
  const withVersions = replaceSection(page, "client-versions", clientVersionList());
  const withClients = replaceSection(withVersions, "clients", clientTable());
  return replaceSection(replaceSection(withClients, "peers", peerTable()), "without-handler", withoutHandler());
}

function clientVersionList(): string {
  const clients = Object.values(readSentRequests()).flat();
  return [...new Set(clients.map(({ client, version }) => `- ${client} ${version}`))].toSorted().join("\n");
}

function clientTable(): string {
  const rows = API_TABLE.filter((row) => CLIENT_ADVERTISED.has(row.key)).map((row) => {
    const span = CLIENT_ADVERTISED.get(row.key)!;
    const implemented = Array.from({ length: span.max - span.min + 1 }, (_, at) => span.min + at).filter(
      (version) => isServed(CLIENT_ADVERTISED, row.key, version) && HANDLERS.has(row.key),
    );
    return [String(row.key), row.name, rangeText(implemented), testedWith(row)];
  });
  return markdownTable(["Key", "Request", "Supported", "Tested with"], rows);
}

function peerTable(): string {
  const rows = API_TABLE.filter((row) => HANDLERS.has(row.key) && !CLIENT_ADVERTISED.has(row.key)).map((row) => [
    String(row.key),
    row.name,
    spanText(row.min, row.max),
  ]);
  return markdownTable(["Key", "Request", "Versions"], rows);
}

function withoutHandler(): string {
  const names = API_TABLE.filter((row) => !HANDLERS.has(row.key)).map((row) => `${row.name} (${row.key})`);
  return `${names.length} requests: ${names.join(", ")}.`;
}

/** The clients that sent this request and got a response, with the versions they chose. */
function testedWith(row: { readonly key: number; readonly name: string }): string {
  const versions = new Map<string, Set<number>>();
  for (const { client, requests } of Object.values(readSentRequests()).flat())
    for (const version of requests[row.name] ?? [])
      // A client may first try a newer ApiVersions, to which the response is an error.
      if (isServed(CLIENT_ADVERTISED, row.key, version))
        versions.set(client, (versions.get(client) ?? new Set()).add(version));
  const found = [...versions].toSorted(([a], [b]) => (a < b ? -1 : 1));
  return (
    found.map(([client, sent]) => `${client} (v${[...sent].toSorted((a, b) => a - b).join(", v")})`).join(", ") ||
    "none"
  );
}

function spanText(min: number, max: number): string {
  return min === max ? String(min) : `${min} to ${max}`;
}

function rangeText(versions: readonly number[]): string {
  return versions.length === 0 ? "none" : spanText(versions[0]!, versions.at(-1)!);
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? "").href)
  writeFileSync(PAGE_FILE, compatibilityPage(readFileSync(PAGE_FILE, "utf8")));
