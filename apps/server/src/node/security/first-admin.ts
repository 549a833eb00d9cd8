/**
 * Creates the first administrator from `vitrine.admin.file`. Each content of the file is applied once per cluster, so
 * a password that was changed later stays changed, and replacing the file resets it.
 */
import { createHash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { saltPassword, SCRAM_MECHANISMS, verifyPassword } from "@vitrine/security/authentication";
import type { Broker } from "@vitrine/broker";
import { errorMessageOf, type Logger, NODE_PRINCIPAL, principalText } from "@vitrine/core";
import { hasScramCredential, isAdminFileApplied, scramKey } from "@vitrine/metadata";
import { ApiKey, FIRST_ADMIN_TAG, jsonTag, newAlterUserScramCredentialsRequest } from "@vitrine/protocol/types";
import { type AdminFile, readAdminFile } from "./admin-file.ts";

const CHECK_EVERY_MS = 1_000;
const RETRY_AFTER_MS = 50;
const REQUEST_TIMEOUT_MS = 5_000;

export interface FirstAdminOptions {
  readonly broker: Broker;
  readonly logger: Logger;
  /** False in the gateway, which only waits for a node to apply the file. */
  readonly applies: boolean;
  /** Called at the start and on each change: the file's password, or null if it is no longer the administrator's. */
  readonly onPassword: ((password: string | null) => void) | undefined;
}

/**
 * Throws if the file is invalid. The returned function follows the file for the life of the process, and resolves when
 * this process has first seen it applied.
 */
export function prepareFirstAdmin(file: string): (options: FirstAdminOptions) => Promise<void> {
  const admin = readAdminFile(file);
  return (options) => new Promise((resolve) => follow(file, admin, options, resolve).catch(logFailure(options)));
}

const logFailure =
  ({ logger }: FirstAdminOptions) =>
  (error: unknown) =>
    logger("error", `the administrator file is no longer applied: ${errorMessageOf(error)}`);

async function follow(file: string, initial: AdminFile, options: FirstAdminOptions, onApplied: () => void) {
  const { broker, logger, onPassword } = options;
  let admin = initial;
  let fingerprint = await fingerprintOf(admin, broker.config.clusterId);
  let verified: readonly unknown[] | null = null;
  let hasWarned = false;
  for (;;) {
    const isApplied = broker.hasCaughtUp && isAdminFileApplied(broker.image, fingerprint);
    const { username, password } = admin;
    const credentials = SCRAM_MECHANISMS.flatMap(
      (one) => broker.image.scramCredentials.get(scramKey(username, one)) ?? [],
    );
    if (isApplied && !isDeepStrictEqual(credentials, verified)) {
      verified = credentials;
      if (onPassword) onPassword((await verifyPassword(password, credentials)) ? password : null);
      onApplied();
    }
    if (!isApplied && options.applies && broker.hasCaughtUp && broker.hasQuorum())
      await apply(options, admin, fingerprint);
    await delay(isApplied ? CHECK_EVERY_MS : RETRY_AFTER_MS, undefined, { ref: false });
    try {
      const current = readAdminFile(file);
      hasWarned = false;
      if (isDeepStrictEqual(current, admin)) continue;
      [admin, fingerprint, verified] = [current, await fingerprintOf(current, broker.config.clusterId), null];
    } catch (error) {
      if (!hasWarned) logger("warn", errorMessageOf(error));
      hasWarned = true;
    }
  }
}

/** Uses SCRAM's key derivation, so the fingerprint is as hard to brute-force as the stored credential. */
async function fingerprintOf({ username, password, id }: AdminFile, clusterId: string): Promise<string> {
  const { saltedPassword } = await saltPassword(password, 1, Buffer.from(JSON.stringify([clusterId, username, id])));
  return createHash("sha256").update(saltedPassword).digest("hex").slice(0, 32);
}

/** The controller ignores a fingerprint that it knows, so all nodes may send it, and may retry. */
async function apply({ broker, logger }: FirstAdminOptions, admin: AdminFile, fingerprint: string) {
  const { username: name, password } = admin;
  const existed = hasScramCredential(broker.image, name);
  const upsertions = await Promise.all(
    SCRAM_MECHANISMS.map(async (mechanism) => ({ name, ...(await saltPassword(password, mechanism)) })),
  );
  const unknownTags = [jsonTag(FIRST_ADMIN_TAG, fingerprint)];
  const request = newAlterUserScramCredentialsRequest({ upsertions, unknownTags });
  await new Promise((resolve) =>
    broker.callController(ApiKey.AlterUserScramCredentials, request, REQUEST_TIMEOUT_MS, resolve, {
      principal: NODE_PRINCIPAL,
      actor: { principal: principalText(NODE_PRINCIPAL), via: "kafka", address: null, software: "vitrine.admin.file" },
    }),
  );
  if (existed) logger("info", `replacing the password of the existing user ${name} with the one in vitrine.admin.file`);
}
