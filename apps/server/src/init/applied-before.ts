/** Compares declarations with those that earlier starts applied (IN3, IN21). No I/O. */
import { hash } from "node:crypto";
import { compareText, objectOf, ownValue } from "@vitrine/core";
import type { DeclaredState, Settings, StoredDeclarations } from "./declared-state.ts";

type Applied = StoredDeclarations["applied"];

const hashOf = (content: unknown) => hash("sha256", JSON.stringify(content), "base64url").slice(0, 22);

const sorted = (settings: Settings) => settings.toSorted(([a], [b]) => compareText(a, b));

export const hasApplied = (stored: StoredDeclarations | undefined, kind: string, name: string): boolean =>
  ownValue(stored?.applied ?? {}, `${kind} ${name}`) !== undefined;

/**
 * Marks what was applied before, and leaves out what must not return unasked. `recalled`: the declarations of an init
 * file that this start does not name. A user who was deleted since, for example, must not get its access back.
 */
export function compareWithApplied(
  state: DeclaredState,
  before: Applied,
  next: Omit<StoredDeclarations, "applied">,
  recalled: DeclaredState | null,
): DeclaredState {
  const applied = new Map(Object.entries(before));
  const mark = <Item>(item: Item, key: string, content: unknown) => {
    applied.set(key, hashOf(content));
    return { ...item, wasApplied: ownValue(before, key) === hashOf(content) };
  };
  const topics = state.topics.map((one) =>
    mark(one, `topic ${one.name}`, [one.partitions, one.replication, sorted(one.config)]),
  );
  const schemas = state.schemas.map((one) =>
    mark(one, `compatibility ${one.subject} ${one.compatibility !== null}`, one.compatibility),
  );
  const queues = state.queues.map((one) => mark(one, `queue ${one.name}`, [one.topic, one.settings]));
  const connectors = state.connectors.map((one) => mark(one, `connector ${one.name}`, sorted(one.config)));
  const sql = state.sql.map((step) => (step.kind === "source" ? mark(step, `sql ${step.name}`, step.identity) : step));
  const identities = sql.map(({ identity }) => identity);
  const isSameScript = sql.length > 0 && mark({}, "script", identities).wasApplied;
  const users = state.users.filter(
    (one) => !(mark(one, `user ${one.name}`, null).wasApplied && recalled?.users.includes(one)),
  );
  const acls = state.acls.filter((one) => !(mark(one, `acl ${hashOf(one.acl)}`, null).wasApplied && recalled));
  return {
    topics,
    schemas,
    queues,
    // A copy must not start a connector that was deleted in the original.
    connectors: next.init?.isCopy ? [] : connectors,
    // A dropped query would start again and repeat its results.
    sql: recalled && isSameScript ? [] : sql,
    users,
    acls,
    toStore: { applied: objectOf(applied), ...next },
  };
}
