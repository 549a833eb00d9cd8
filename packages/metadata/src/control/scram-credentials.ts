/**
 * AlterUserScramCredentials (KIP-554). The client sends the salted password, and only the two keys derived from it are
 * stored (RFC 5802).
 */
import { type ErrorName, isBlocked, type Rejection } from "@vitrine/core";
import {
  type AlterUserScramCredentialsRequestScramCredentialUpsertion,
  type AlterUserScramCredentialsResponseAlterUserScramCredentialsResult,
  INTERNAL_OPERATIONS,
  payloadOf,
} from "@vitrine/protocol/types";
import type { Command, ReplyOf, ScramKeys } from "../controller-types.ts";
import { adminFileRecords, isAdminFileApplied } from "../first-admin.ts";
import { hasScramCredential, type MetadataImage, scramKey } from "../image/image.ts";
import { type MetadataRecord, removeUserScramCredentialRecord, userScramCredentialRecord } from "../image/records.ts";
import { userStateOf } from "../user-states.ts";
import { removeApiTokens } from "./api-tokens.ts";
import { type Control, type Draft, errorFields, reject } from "./draft.ts";
import { enableUser } from "./users.ts";

/** Fewer iterations make brute-force attacks too cheap, and more make logins too slow. */
const ITERATIONS_MIN = 4_096;
const ITERATIONS_MAX = 16_384;
/** Salts and salted passwords are normally about as long as a hash. */
const BYTES_MAX = 1_024;

/** SCRAM-SHA-256, SCRAM-SHA-512. */
const MECHANISMS = [1, 2];

interface Change {
  readonly rejection: Rejection | null;
  readonly record: (() => MetadataRecord) | null;
}

/** Returns one result per user. A user who appears twice is not changed, even with different mechanisms. */
export function alterUserScramCredentials(
  _control: Control,
  draft: Draft,
  { request, scramKeys, audit }: Command<"alterUserScramCredentials">,
): ReplyOf<"alterUserScramCredentials"> {
  const fingerprint = payloadOf(request, INTERNAL_OPERATIONS.applyAdminFile);
  if (fingerprint !== null) {
    if (scramKeys) applyAdminFile(draft, fingerprint, request.upsertions, scramKeys);
    return { throttleTimeMs: 0, results: [] };
  }
  const changes = new Map<string, Change>();
  const take = (name: string, change: Change) => changes.set(name, changes.has(name) ? DUPLICATE : change);
  for (const { name, mechanism } of request.deletions)
    take(name, {
      rejection: checkName(name, mechanism) ?? checkCredentialExists(draft.image, name, mechanism),
      record: () => removeUserScramCredentialRecord({ name, mechanism }),
    });
  for (const upsertion of request.upsertions)
    take(upsertion.name, {
      rejection:
        checkName(upsertion.name, upsertion.mechanism) ??
        checkOwnChange(draft.image, upsertion.name, audit?.by.principal) ??
        checkUpsertion(upsertion, scramKeys),
      record: scramKeys && (() => credentialRecord(upsertion, scramKeys)),
    });
  const results: AlterUserScramCredentialsResponseAlterUserScramCredentialsResult[] = [];
  for (const [user, { rejection, record }] of changes) {
    if (!rejection && record) draft.add([record()]);
    // A password creates a deleted user again, also through Kafka's tools (US3).
    if (userStateOf(draft.image, user)?.status === "deleted" && hasScramCredential(draft.image, user))
      enableUser(draft, user);
    results.push({ user, ...errorFields(rejection) });
  }
  // Otherwise a new user with the same name would inherit the tokens.
  if (request.deletions.length > 0)
    removeApiTokens(draft, ({ owner, sso }) => !sso && !hasScramCredential(draft.image, owner));
  return { throttleTimeMs: 0, results };
}

/** Writes all mechanisms and the file's mark in one batch. The sender learns the result from the metadata. */
function applyAdminFile(
  draft: Draft,
  fingerprint: string,
  upsertions: readonly AlterUserScramCredentialsRequestScramCredentialUpsertion[],
  scramKeys: ScramKeys,
): void {
  const isValid =
    /^[\da-f]{32}$/.test(fingerprint) &&
    upsertions.length === MECHANISMS.length &&
    upsertions.every((one) => (checkName(one.name, one.mechanism) ?? checkUpsertion(one, scramKeys)) === null);
  if (!isValid || isAdminFileApplied(draft.image, fingerprint)) return;
  const credentials = upsertions.map((upsertion) => credentialRecord(upsertion, scramKeys));
  // The previous password may have been stolen and used to create tokens.
  removeApiTokens(draft, ({ owner }) => upsertions.some(({ name }) => name === owner));
  draft.add([...credentials, ...adminFileRecords(draft.image, fingerprint)]);
  for (const { name } of upsertions) enableUser(draft, name);
}

const DUPLICATE: Change = {
  rejection: reject("DUPLICATE_RESOURCE", "A user credential cannot be altered twice in the same request"),
  record: null,
};

function checkName(name: string, mechanism: number): Rejection | null {
  if (name === "") return reject("UNACCEPTABLE_CREDENTIAL", "Username must not be empty");
  return MECHANISMS.includes(mechanism) ? null : reject("UNSUPPORTED_SASL_MECHANISM", "Unknown SCRAM mechanism");
}

/** A user's own password change may still be in flight when it is deleted, and must not create it again. */
function checkOwnChange(image: MetadataImage, name: string, caller: string | undefined): Rejection | null {
  return caller === `User:${name}` && isBlocked(userStateOf(image, name))
    ? reject("UNACCEPTABLE_CREDENTIAL", `${name} is disabled or deleted, so it cannot change its password`)
    : null;
}

function checkCredentialExists(image: MetadataImage, name: string, mechanism: number): Rejection | null {
  return image.scramCredentials.has(scramKey(name, mechanism))
    ? null
    : reject("RESOURCE_NOT_FOUND", "Attempt to delete a user credential that does not exist");
}

function checkUpsertion(
  { iterations, salt, saltedPassword }: AlterUserScramCredentialsRequestScramCredentialUpsertion,
  scramKeys: ScramKeys | null,
): Rejection | null {
  const unacceptable = (message: string) => reject("UNACCEPTABLE_CREDENTIAL" satisfies ErrorName, message);
  if (iterations < ITERATIONS_MIN) return unacceptable("Too few iterations");
  if (iterations > ITERATIONS_MAX) return unacceptable("Too many iterations");
  if (salt.length === 0 || salt.length > BYTES_MAX)
    return unacceptable(`The salt must be 1 to ${BYTES_MAX} bytes long`);
  if (saltedPassword.length === 0 || saltedPassword.length > BYTES_MAX)
    return unacceptable(`The salted password must be 1 to ${BYTES_MAX} bytes long`);
  return scramKeys ? null : reject("UNSUPPORTED_VERSION", "This controller cannot derive keys from passwords");
}

function credentialRecord(
  { name, mechanism, iterations, salt, saltedPassword }: AlterUserScramCredentialsRequestScramCredentialUpsertion,
  scramKeys: ScramKeys,
): MetadataRecord {
  // Copy the salt, because the request's buffer is reused.
  return userScramCredentialRecord({
    name,
    mechanism,
    iterations,
    salt: Uint8Array.from(salt),
    ...scramKeys(mechanism, saltedPassword),
  });
}
