import { errorFromCode } from "@vitrine/core";
import type { Engine } from "@vitrine/engine";
import { ApiKey, newDeleteGroupsRequest } from "@vitrine/protocol/types";
import { Attempts } from "../attempts.ts";
import { fail } from "../failure.ts";
import { coordinatorCall, groupFailure } from "./coordinator-call.ts";

/** Deletes a group without members. False: there was none, where `missingOk` says that this is right too. */
export async function deleteGroup(engine: Engine, group: string, missingOk: boolean): Promise<boolean> {
  const attempts = new Attempts();
  const { body } = await coordinatorCall(engine, group, {
    apiKey: ApiKey.DeleteGroups,
    body: newDeleteGroupsRequest({ groupsNames: [group] }),
    errorOf: (reply) => reply.results[0]?.errorCode ?? -1,
    attempts,
  });
  const error = errorFromCode(body.results[0]!.errorCode).name;
  if (error === "NONE" || (error === "GROUP_ID_NOT_FOUND" && attempts.mayBeApplied)) return true;
  if (error === "GROUP_ID_NOT_FOUND" && missingOk) return false;
  const detail =
    error === "NON_EMPTY_GROUP"
      ? `group ${group} has members: it can be deleted only when it is empty`
      : error === "GROUP_ID_NOT_FOUND"
        ? `group ${group} does not exist`
        : undefined;
  return fail(attempts.failure(groupFailure(error, group, detail)));
}
