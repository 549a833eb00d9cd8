import { DESCRIBE_CLUSTER, onGroup, onSubject, onTopic, type Requirement } from "./permission.ts";

export interface PageAccess {
  readonly requires: Requirement;
  /** Completes "You do not have access to". */
  readonly what: string;
}

const clusterPages: ReadonlyMap<string, PageAccess> = new Map([
  ["connectors", { requires: DESCRIBE_CLUSTER, what: "connectors" }],
  ["clients", { requires: DESCRIBE_CLUSTER, what: "client connections" }],
  ["quorum", { requires: DESCRIBE_CLUSTER, what: "the controller quorum" }],
  ["reassignments", { requires: DESCRIBE_CLUSTER, what: "reassignments" }],
]);

/** What a page requires to show anything; null for pages that list whatever the user may see. */
export function pageAccess(
  section: string,
  { topic, group, queue, subject, application }: Readonly<Partial<Record<string, string>>>,
): PageAccess | null {
  if (topic !== undefined) return { requires: onTopic("DESCRIBE", topic), what: "this topic" };
  if (group !== undefined) return { requires: onGroup("DESCRIBE", group), what: "this group" };
  if (queue !== undefined)
    return { requires: [onGroup("DESCRIBE", queue), onGroup("DESCRIBE_CONFIGS", queue)], what: "this queue" };
  if (subject !== undefined) return { requires: onSubject("DESCRIBE", subject), what: "this subject" };
  if (application !== undefined)
    return { requires: onTopic("READ", `${application}-streams-status`), what: "this application" };
  return clusterPages.get(section) ?? null;
}
