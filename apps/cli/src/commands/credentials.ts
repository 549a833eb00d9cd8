/** Prepares a command's connection to a secured cluster: trusts its CA and completes the user's credentials. */
import { readFileSync } from "node:fs";
import { errorMessageOf, isLoopback } from "@vitrine/core";
import { CommandError } from "@vitrine/app-server/command-error";
import type { ClusterLocation } from "@vitrine/app-server/cluster-api";
import { type Send, sendRequest } from "@vitrine/app-server/send-request";
import { ISSUED_TOKEN } from "./locate-cluster.ts";

const REDIRECTS = new Set([301, 302, 303, 307, 308]);

/** A `fetch` that authenticates as the location's user or with its token. */
export async function fetchFor({ url, token, login, caFile }: ClusterLocation): Promise<Send> {
  if (caFile !== undefined) await trust(caFile);
  let authorization = token === null ? null : `Bearer ${token}`;
  const { protocol, hostname } = new URL(url);
  const secret = login !== undefined ? "password" : ISSUED_TOKEN.test(token ?? "") ? "token" : null;
  if (secret !== null && protocol === "http:" && !isLoopback(hostname))
    throw new CommandError(`${url} is not encrypted, so the ${secret} was not sent; use its https:// address.`);
  if (login !== undefined) {
    const password = login.password ?? (await promptForPassword(login.username));
    authorization = `Basic ${Buffer.from(`${login.username}:${password}`).toString("base64")}`;
  }
  return async (address, given) => {
    const headers = { ...given.headers, "user-agent": "node", ...(authorization !== null && { authorization }) };
    const response = await sendRequest(address, { ...given, headers });
    if (!REDIRECTS.has(response.status)) return response;
    // Only a proxy redirects, such as from http to https. `fetch` has the rules for methods and credentials.
    await response.text();
    return fetch(address, { ...given, headers });
  };
}

/** A command talks to one cluster, so the process's default can be replaced. */
async function trust(caFile: string): Promise<void> {
  const { setDefaultCACertificates } = await import("node:tls");
  try {
    setDefaultCACertificates([readFileSync(caFile, "utf8")]);
  } catch (error) {
    throw new CommandError(`Cannot read a PEM certificate from ${caFile}: ${errorMessageOf(error)}.`);
  }
}

async function promptForPassword(username: string): Promise<string> {
  if (!process.stdin.isTTY) throw new CommandError(`No password for ${username}; set VITRINE_PASSWORD.`);
  const { createInterface } = await import("node:readline");
  // Without an output stream, typed characters are not echoed.
  const reader = createInterface({ input: process.stdin, terminal: true });
  process.stderr.write(`Password for ${username}: `);
  const password = await new Promise<string | null>((resolve) =>
    reader.once("line", resolve).once("close", () => resolve(null)),
  );
  reader.close();
  process.stderr.write("\n");
  if (password === null) throw new CommandError("No password was entered.");
  return password;
}
