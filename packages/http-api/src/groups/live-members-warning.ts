import type { Admin } from "@vitrine/kafka-client";

const NAMED_MAX = 3;
const NAME_CHARS_MAX = 100;
/** The groups of connectors and queries, whose workers a reset stops itself. */
const WORKER_GROUP = /^(?:connect-|_vitrine-sql-)/;

/** The `Vitrine-Warning` header of a reset that is about to delete groups with members; null if there are none. */
export async function liveMembersWarning(admin: Pick<Admin, "listGroups">): Promise<string | null> {
  const live = (await admin.listGroups()).groups.filter(
    ({ group, state, protocolType }) =>
      protocolType === "consumer" && state !== "Empty" && state !== "Dead" && !WORKER_GROUP.test(group),
  );
  if (live.length === 0) return null;
  // A header is short and in ASCII, unlike a group id.
  const names = live.map(({ group }) => group.slice(0, NAME_CHARS_MAX).replace(/[^ -~]/gu, "?")).toSorted();
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return (
    `The reset deleted consumer groups that had members (${names.slice(0, NAMED_MAX).join(", ")}${more}), which ` +
    "can now miss or repeat records. Close them first, or use clear(), vitrine clear or POST /v1/clear instead."
  );
}
