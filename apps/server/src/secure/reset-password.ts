/** `vitrine reset-password`: replaces the administrator file, which the nodes apply at once or at their next start. */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { errorMessageOf } from "@vitrine/core";
import { commandFor } from "../command-name.ts";
import { isForeign, runningPids, readLock } from "../data-directory/cluster-lock.ts";
import { isSecuredDirectory } from "../data-directory/data-directory.ts";
import { describeDirectory, redirection } from "../data-directory/directory-advice.ts";
import { isStrayLock, recognizeDirectory } from "../data-directory/directory-kind.ts";
import { failCommand } from "../outcome.ts";
import { chosenPassword, newAdmin, writeAdminFile, writeClientFiles } from "./administrator.ts";
import { securityFiles } from "./security-files.ts";

const APPLIED_WITHIN_MS = 30_000;
const CHECK_EVERY_MS = 50;

export interface ResetPasswordOptions {
  readonly dataDir: string;
  readonly passwordFile?: string;
}

export async function resetPassword({ dataDir: given, passwordFile }: ResetPasswordOptions): Promise<void> {
  const dataDir = resolve(given);
  const files = securityFiles(dataDir);
  const directory = recognizeDirectory(dataDir);
  const { kind } = directory;
  if (kind === "node") return failCommand(redirection("reset-password", directory));
  if (kind === "bundle" || kind === "bundle-backup")
    return failCommand(
      `${describeDirectory(directory)}. Run \`${commandFor("reset-password", join(dataDir, "operator"))}\`.`,
    );
  const isUnsecured = (kind === "cluster" || kind === "incomplete-backup") && !isSecuredDirectory(dataDir);
  if (!existsSync(files.trust) || isUnsecured)
    return failCommand(
      `${dataDir} contains no secured cluster that this user can read; select the data directory with --data-dir.`,
    );
  let admin: ReturnType<typeof newAdmin>;
  try {
    const chosen = chosenPassword(passwordFile ?? null);
    admin = newAdmin(chosen);
    writeAdminFile(files.admin, admin);
    writeClientFiles(files, admin);
    const shown = chosen === null && process.stdout.isTTY ? `${admin.password}, and is also ` : "";
    process.stdout.write(`The new password of ${admin.username} is ${shown}in ${files.admin}.\n`);
    process.stdout.write(`Applying it revokes the API tokens of ${admin.username}.\n`);
  } catch (error) {
    return failCommand(errorMessageOf(error));
  }
  if (kind === "operator")
    return void process.stdout.write("To apply it, copy that file to the security directory of any host.\n");
  const deadlineMs = performance.now() + APPLIED_WITHIN_MS;
  for (; performance.now() < deadlineMs; await delay(CHECK_EVERY_MS)) {
    const lock = readLock(dataDir);
    if (lock?.ready?.security?.password === admin.password)
      return void process.stdout.write("The running cluster has applied it. The client files are updated.\n");
    if (lock === null || isStrayLock(directory, lock) || isForeign(dataDir) || runningPids([lock]).length === 0)
      return void process.stdout.write(
        "The client files are updated. A running broker applies it within seconds, a stopped one when it starts.\n",
      );
  }
  failCommand(
    "The cluster has not applied the password yet; it does so once a majority of its controllers is running.",
  );
}
