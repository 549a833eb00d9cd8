/** `vitrine users disable|enable|dependents|transfer|delete`. */
import { createInterface } from "node:readline/promises";
import type { UserDependents, UserRow } from "@vitrine/api";
import { ApiError, type ClusterApi } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { escapeText } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print } from "../run-command.ts";
import { userPath } from "./users.ts";

const NONE: UserDependents = { queues: [], queries: [], warnings: [] };
/** The server accepts any name that could sign in, so a misspelled one would otherwise look like a success. */
const UNLISTED_WARNING =
  "This name had no password, ACLs or API tokens. Check that it is the exact name of an SSO or certificate user.";

export async function disableUser(api: ClusterApi, name: string, options: CommonOptions): Promise<void> {
  const isKnown = (await api.find(userPath(name))) !== null;
  const user = await api.json<UserRow>("PUT", userPath(name), { json: { disabled: true } });
  const dependents = await dependentsOf(api, name);
  await printLines(options, { ...user, dependents }, [
    `Disabled user ${name}, and ended its sessions, tokens and connections.`,
    ...(isKnown ? [] : [UNLISTED_WARNING]),
    ...describe("These stop until you enable the user or run `vitrine users transfer`", dependents),
  ]);
}

export async function enableUser(api: ClusterApi, name: string, options: CommonOptions): Promise<void> {
  const user = await api.json<UserRow>("PUT", userPath(name), { json: { disabled: false } }).catch((error: unknown) => {
    // The route treats this as an attempt to create a user.
    if (!(error instanceof ApiError) || error.problem.status !== 422) throw error;
    throw new CommandError(`No user named ${name} is disabled or deleted; check the name with \`vitrine users list\`.`);
  });
  await printLines(options, user, [`Enabled user ${name}.`]);
}

export async function listDependents(api: ClusterApi, name: string, options: CommonOptions): Promise<void> {
  const dependents = await dependentsOf(api, name);
  const lines = describe(`These depend on ${name}`, dependents);
  await printLines(options, dependents, lines.length > 0 ? lines : [`No queues or queries depend on ${name}.`]);
}

export async function transferDependents(
  api: ClusterApi,
  name: string,
  to: string,
  options: CommonOptions,
): Promise<void> {
  const transferred = await transfer(api, name, to);
  const lines = describe(`Transferred to ${to}`, transferred);
  if (transferred.warnings.length > 0) throw new CommandError(lines.join(" "));
  await printLines(options, transferred, lines.length > 0 ? lines : [`No queues or queries depend on ${name}.`]);
}

export async function deleteUser(
  api: ClusterApi,
  name: string,
  options: CommonOptions & { readonly transferTo?: string; readonly force?: boolean },
): Promise<void> {
  // A script that removes a user's access must neither wait nor fail because something depends on the user.
  const canPrompt = process.stdin.isTTY && process.stdout.isTTY && options.force !== true && options.json !== true;
  const transferTo = options.transferTo ?? (canPrompt ? await promptForNewOwner(api, name) : undefined);
  const transferred = transferTo === undefined ? NONE : await transfer(api, name, transferTo);
  const dependents = await dependentsOf(api, name);
  const isKnown = (await api.find(userPath(name))) !== null;
  await api.text("DELETE", userPath(name));
  const hasDenials = ((await api.find<UserRow>(userPath(name)))?.acl_count ?? 0) > 0;
  await printLines(options, { name, status: "deleted", transferred, dependents }, [
    ...describe(`Transferred to ${transferTo}`, transferred),
    hasDenials
      ? `Deleted user ${name}. Its DENY ACLs remain, because this cluster cannot block the name.`
      : `Deleted user ${name} with its ACLs and API tokens.`,
    ...(isKnown ? [] : [UNLISTED_WARNING]),
    ...describe("These stop until you run `vitrine users transfer`", dependents),
  ]);
}

async function promptForNewOwner(api: ClusterApi, name: string): Promise<string | undefined> {
  const lines = describe(`These depend on ${name} and would stop`, await dependentsOf(api, name));
  if (lines.length === 0) return undefined;
  process.stderr.write(`${lines.map(escapeText).join("\n")}\n`);
  process.stderr.write("Transfer them to which user? Press Enter for none, or Ctrl-C to cancel: ");
  const input = createInterface({ input: process.stdin });
  const { value, done } = await input[Symbol.asyncIterator]().next();
  input.close();
  if (done === true) throw new CommandError(`User ${name} was not deleted; pass --transfer-to USER or --force.`);
  return value.trim() || undefined;
}

function dependentsOf(api: ClusterApi, name: string): Promise<UserDependents> {
  return api.json("GET", `${userPath(name)}/dependents`);
}

function transfer(api: ClusterApi, name: string, to: string): Promise<UserDependents> {
  return api.json("POST", `${userPath(name)}/transfer`, { json: { to } });
}

function describe(heading: string, { queues, queries, warnings }: UserDependents): string[] {
  const names = [...queues.map((queue) => `queue ${queue}`), ...queries.map((id) => `query ${id}`)];
  return [...(names.length > 0 ? [`${heading}: ${names.join(", ")}.`] : []), ...warnings.map((text) => `${text}.`)];
}

async function printLines(options: CommonOptions, json: object, lines: readonly string[]): Promise<void> {
  await print(options, json, lines.map(escapeText).join("\n"));
}
