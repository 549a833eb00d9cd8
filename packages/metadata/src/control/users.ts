/**
 * Disables, enables and deletes users, each in one batch (US1 to US4 in http-api/src/accounts/admin/SPEC.md). The node
 * that sends the command has already authorized the caller.
 */
import { type Acl, isBlocked, userNames } from "@vitrine/core";
import { DEAD_LETTER_PRINCIPAL } from "../configs/group-configs.ts";
import type { Command, ReplyOf } from "../controller-types.ts";
import { configOf } from "../image/image.ts";
import {
  aclRecord,
  configRecord,
  GROUP_RESOURCE,
  removeAclRecord,
  removeUserScramCredentialRecord,
} from "../image/records.ts";
import { storedUserStates, userStateOf, userStateRecord } from "../user-states.ts";
import { removeApiTokens } from "./api-tokens.ts";
import { type Control, type Draft, errorFields, reject } from "./draft.ts";

const STATES_MAX = 100_000;

/** Every change can be retried. */
export function alterUser(_control: Control, draft: Draft, { change }: Command<"alterUser">): ReplyOf<"alterUser"> {
  const { name } = change;
  if (change.kind === "enable") enableUser(draft, name);
  else if (change.kind === "transfer") {
    const setting = { resourceType: GROUP_RESOURCE, name: DEAD_LETTER_PRINCIPAL, value: change.to };
    const owned = change.groups.filter(
      ({ group, from }) => configOf(draft.image, "group", group).get(DEAD_LETTER_PRINCIPAL) === from,
    );
    draft.add(owned.map(({ group }) => configRecord({ ...setting, resourceName: group })));
  } else {
    const before = userStateOf(draft.image, name);
    if (before === undefined && storedUserStates(draft.image).size >= STATES_MAX) {
      const message = `${STATES_MAX} users have been disabled or deleted, which is the limit; add DENY ACLs for ${name}.`;
      return errorFields(reject("INVALID_REQUEST", message));
    }
    const status = change.kind === "delete" ? "deleted" : "disabled";
    const revokedMs = Math.max(change.timeMs, (before?.revokedMs ?? 0) + 1);
    if (before?.status !== status) draft.add([userStateRecord(name, { status, revokedMs })]);
    removeApiTokens(draft, ({ owner, sso }) => userNames(owner, sso).includes(name));
    if (change.kind === "delete") {
      const credentials = [...draft.image.scramCredentials.values()].filter(({ user }) => user === name);
      draft.add(credentials.map(({ mechanism }) => removeUserScramCredentialRecord({ name, mechanism })));
      removeAcls(draft, name, change.allowIfNoAcl);
    }
  }
  return errorFields(null);
}

export function enableUser(draft: Draft, name: string): void {
  const state = userStateOf(draft.image, name);
  if (state && isBlocked(state)) draft.add([userStateRecord(name, { ...state, status: "enabled" })]);
}

/** US4: with `allowIfNoAcl`, removing the last ACL of a resource would open it to everyone. */
function removeAcls(draft: Draft, name: string, allowIfNoAcl: boolean): void {
  const removed = [...draft.image.acls].filter(([, acl]) => acl.principal === `User:${name}`);
  draft.add(removed.map(([id]) => removeAclRecord(id)));
  if (!allowIfNoAcl) return;
  const patternOf = (acl: Acl) => `${acl.resourceType} ${acl.patternType} ${acl.resourceName}`;
  const opened = new Map(removed.map(([id, acl]) => [patternOf(acl), { id, acl }]));
  for (const acl of draft.image.acls.values()) opened.delete(patternOf(acl));
  const placeholder = { principal: `DeletedUser:${name}`, host: "*", operation: "ALL", permission: "DENY" } as const;
  draft.add(Array.from(opened.values(), ({ id, acl }) => aclRecord(id, { ...acl, ...placeholder })));
}
