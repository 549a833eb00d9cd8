/** Lists and deletes ACLs including those of subjects, which Kafka's filter for any resource type leaves out. */
import type { Acl, AclFilter } from "@vitrine/core";
import type { Admin } from "@vitrine/kafka-client";
import { requireCapability } from "../../access/attached.ts";

export async function listAcls(admin: Admin, filter: AclFilter): Promise<Acl[]> {
  return (await Promise.all(withSubjects(admin, filter).map((one) => admin.describeAcls(one)))).flat();
}

export function deleteAcls(admin: Admin, filter: AclFilter): Promise<Acl[]> {
  return admin.deleteAcls(withSubjects(admin, filter));
}

export function rejectUnsupportedSubjects({ engine }: Admin, filters: readonly AclFilter[]): void {
  if (filters.some(({ resourceType }) => resourceType === "SUBJECT"))
    requireCapability(
      engine.extensions.has("subject-acls"),
      "Kafka has no SUBJECT ACLs, so subjects have the permissions of their topics",
    );
}

function withSubjects(admin: Admin, filter: AclFilter): AclFilter[] {
  rejectUnsupportedSubjects(admin, [filter]);
  if (filter.resourceType !== undefined || !admin.engine.extensions.has("subject-acls")) return [filter];
  return [filter, { ...filter, resourceType: "SUBJECT" }];
}
