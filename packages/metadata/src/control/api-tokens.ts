/** Creates and revokes API tokens. The node that sends the command has already authorized the caller. */
import { type ApiToken, isBlocked, type Rejection, userNames } from "@vitrine/core";
import { apiTokenRecord } from "../api-tokens.ts";
import type { Command, ReplyOf } from "../controller-types.ts";
import { hasScramCredential, type MetadataImage } from "../image/image.ts";
import { userStateOf } from "../user-states.ts";
import { type Control, type Draft, errorFields, reject } from "./draft.ts";

const TOKENS_PER_USER_MAX = 100;

/** Creation and revocation are idempotent, so the command can be retried. */
export function alterApiToken(
  _control: Control,
  draft: Draft,
  { id, token }: Command<"alterApiToken">,
): ReplyOf<"alterApiToken"> {
  if (draft.image.apiTokens.has(id) === (token !== null)) return errorFields(null);
  // The controller has no wall clock, so the time of a new token determines which ones have expired.
  // They stay while there is room, because removing one stops its SQL queries, as a revocation does.
  if (token && countOf(draft.image, token.owner) >= TOKENS_PER_USER_MAX)
    removeApiTokens(draft, ({ owner, expiresMs }) => owner === token.owner && expiresMs <= token.createdMs);
  const rejection = token && rejectionOf(draft.image, token);
  if (rejection === null) draft.add([apiTokenRecord({ id, token })]);
  return errorFields(rejection);
}

export function removeApiTokens(draft: Draft, isRemoved: (token: ApiToken) => boolean): void {
  const removed = [...draft.image.apiTokens.values()].filter(isRemoved);
  draft.add(removed.map(({ id }) => apiTokenRecord({ id, token: null })));
}

const countOf = (image: MetadataImage, owner: string) =>
  [...image.apiTokens.values()].filter((token) => token.owner === owner).length;

function rejectionOf(image: MetadataImage, { owner, sso }: ApiToken): Rejection | null {
  if (userNames(owner, sso).some((name) => isBlocked(userStateOf(image, name))))
    return reject("INVALID_REQUEST", `${owner} is disabled or deleted, so it cannot have API tokens.`);
  if (sso === undefined && !hasScramCredential(image, owner))
    return reject("INVALID_REQUEST", `Only users with a password can have API tokens, and ${owner} has none.`);
  const count = countOf(image, owner);
  if (count < TOKENS_PER_USER_MAX) return null;
  return reject("INVALID_REQUEST", `${owner} has ${count} API tokens, which is the limit; revoke one first.`);
}
