/** `vitrine users list|add|set`. */
import { readFileSync } from "node:fs";
import type { PutUserBody, UserRow } from "@vitrine/api";
import { generatePassword } from "@vitrine/security/authentication";
import { errorMessageOf } from "@vitrine/core";
import type { Role } from "@vitrine/security";
import { type ClusterApi, pathSegment } from "@vitrine/app-server/cluster-api";
import { CommandError } from "@vitrine/app-server/command-error";
import { escapeText, table } from "@vitrine/app-server/terminal-text";
import { type CommonOptions, print } from "../run-command.ts";

interface UserOptions extends CommonOptions {
  readonly role?: Role | "none";
  readonly passwordFile?: string;
}

export const userPath = (name: string) => `/users/${pathSegment(name, "user")}`;

export async function listUsers(api: ClusterApi, options: CommonOptions): Promise<void> {
  const users = await api.list<UserRow>("/users");
  const rows = users.map((user) => [
    user.name,
    user.super_user ? "super-user" : user.role,
    user.acl_count,
    user.mechanisms.join(),
    user.disabled ? "disabled" : "enabled",
  ]);
  await print(options, users, table([["NAME", "ROLE", "ACLS", "MECHANISMS", "STATUS"], ...rows]));
}

export async function addUser(
  api: ClusterApi,
  name: string,
  options: UserOptions & { password: boolean },
): Promise<void> {
  // ACLs may be added before their user, so only an existing password is a conflict.
  if ((await api.find<UserRow>(userPath(name)))?.mechanisms.length)
    throw new CommandError(`User ${name} already exists; change it with \`vitrine users set\`.`);
  await putUser(api, name, options, { generatesPassword: options.password, verb: "Created" });
}

export async function setUser(
  api: ClusterApi,
  name: string,
  options: UserOptions & { newPassword?: boolean },
): Promise<void> {
  const generatesPassword = options.newPassword === true;
  if (options.role === undefined && options.passwordFile === undefined && !generatesPassword)
    throw new CommandError("Nothing to change; pass --role, --password-file or --new-password.");
  await api.json("GET", userPath(name));
  await putUser(api, name, options, { generatesPassword, verb: "Changed" });
}

async function putUser(
  api: ClusterApi,
  name: string,
  options: UserOptions,
  { generatesPassword, verb }: { readonly generatesPassword: boolean; readonly verb: string },
): Promise<void> {
  const { role, passwordFile } = options;
  const generated = passwordFile === undefined && generatesPassword ? generatePassword() : undefined;
  const password = passwordFile === undefined ? generated : readPassword(passwordFile);
  const json: PutUserBody = {
    ...(password !== undefined && { password }),
    ...(role !== undefined && { role: role === "none" ? null : role }),
  };
  const user = await api.json<UserRow>("PUT", userPath(name), { json });
  const lines = [`${verb} user ${name}${user.role === null ? "" : ` with the role ${user.role}`}.`];
  if (generated !== undefined) lines.push(`Password (shown only once): ${generated}`);
  if (user.disabled) lines.push("The user is disabled; enable it with `vitrine users enable`.");
  if (user.acl_count === 0 && !user.super_user) lines.push("The user has no ACLs; add some with `vitrine acls add`.");
  await print(options, { ...user, password: generated }, lines.map(escapeText).join("\n"));
}

/** Removes what editors and `echo` add: a byte order mark and the final line ending. */
function readPassword(file: string): string {
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(readFileSync(file === "-" ? 0 : file));
    const password = text.replace(/\r?\n$/, "");
    if (/[\r\n]/.test(password)) throw new Error("it has more than one line");
    return password;
  } catch (error) {
    throw new CommandError(
      `Cannot read a password from ${file === "-" ? "standard input" : file}: ${errorMessageOf(error)}.`,
    );
  }
}
