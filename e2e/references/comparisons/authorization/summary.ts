/** Reduces a response to what authorization decides: error codes, visible resources and authorized operations. */
import { errorFromCode, type Uuid, ZERO_UUID } from "@vitrine/core";
import { MISSING_TOPIC_ID } from "./resources.ts";

const IDENTIFIERS =
  /^(name|topic|topicName|groupId|key|transactionalId|user|resourceName|resourceType|index|partition|partitionIndex|partitionId)$/;
const VALUES =
  /^(committedOffset|numPartitions|patternType|principal|host|operation|permissionType|.*[aA]uthorizedOperations)$/;
/** Only whether they are empty is compared. */
const CONTENTS = /^(records|configs|members|logDir)$/;
/** They describe the server, not the caller's permissions. */
const IGNORED =
  /^(brokers|apiKeys|.*Features|nodes|nodeEndpoints|currentVoters|observers|activeProducers|unknownTags)$/;

/** The order of rows is ignored. Rows for which `isIgnored` is true are left out. */
export function summarize(value: object, ids: ReadonlyMap<string, Uuid>, isIgnored: (row: string) => boolean): string {
  const nameOf = (id: unknown) =>
    id === ZERO_UUID
      ? "none"
      : id === MISSING_TOPIC_ID
        ? "unknown"
        : ([...ids].find(([, one]) => one === id)?.[0] ?? "other");
  const fields = Object.entries(value).flatMap(([name, field]: [string, unknown]): string[] => {
    if (IGNORED.test(name) || (name === "host" && "port" in value)) return [];
    if (/[eE]rrorCode$/.test(name)) return field === 0 ? [] : [`${name}=${errorFromCode(field as number).name}`];
    if (name === "topicId") return [`id=${nameOf(field)}`];
    if (CONTENTS.test(name)) return (field as ArrayLike<unknown> | null)?.length ? [name] : [];
    if (!Array.isArray(field)) return IDENTIFIERS.test(name) || VALUES.test(name) ? [`${name}=${String(field)}`] : [];
    const rows = (field as unknown[]).filter((row) => typeof row === "object" && row !== null);
    const shown = rows.map((row) => `{${summarize(row, ids, isIgnored)}}`).filter((row) => !isIgnored(row));
    return shown.length === 0 ? [] : [`${name}[${shown.toSorted().join("")}]`];
  });
  return fields.join(" ");
}
