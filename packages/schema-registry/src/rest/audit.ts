/**
 * Describes a request's changes for the audit log. Schemas, metadata and rules may contain secrets, and are omitted.
 */
import { type ActionChange, objectOf, ownValue } from "@vitrine/core";
import { RegistryError } from "../registry-error.ts";
import type { RegistryRecord } from "../state/decision.ts";
import { parseSettings } from "../state/record-value.ts";
import type { Registry } from "../state/registry.ts";
import type { RegistryAccess } from "./exchange.ts";

/** `record` gets no changes if nothing was written, as when a serializer registers a known schema. */
export function audited(registry: RegistryAccess, record: (changes: readonly ActionChange[]) => void): RegistryAccess {
  return {
    get known() {
      return registry.known;
    },
    read: (respond) => registry.read(respond),
    async change(decide) {
      const result = await registry.change((state) => {
        const decision = decide(state);
        if (decision instanceof RegistryError) return decision;
        const { records, reply } = decision;
        return { records, reply: { reply, changes: records.flatMap((one) => changesOf(state, one)) } };
      });
      if (result instanceof RegistryError) return result;
      record(result.changes);
      return result.reply;
    },
  };
}

function changesOf({ state }: Registry, { key, value }: RegistryRecord): ActionChange[] {
  if (key.keytype === "CONTEXT")
    return [{ of: "context", name: key.context, field: "state", before: null, after: value ? "created" : "deleted" }];
  const resource = key.subject === null ? { of: "registry", name: "defaults" } : { of: "subject", name: key.subject };
  const change = (field: string, before: string | null, after: string | null) => ({
    ...resource,
    field,
    before,
    after,
  });
  switch (key.keytype) {
    case "SCHEMA": {
      const old = state.version(key.subject, key.version);
      const before = old === undefined ? null : versionText(old.id, old.isDeleted);
      return [change(`version ${key.version}`, before, value && versionText(value["id"], value["deleted"] === true))];
    }
    case "MODE":
      return [change("mode", state.mode(key.subject) ?? null, textOf(value?.["mode"]))];
    case "CONFIG": {
      const old = objectOf<unknown>(Object.entries(state.settings(key.subject) ?? {}));
      const next = objectOf<unknown>(Object.entries((value && parseSettings(value)) ?? {}));
      return Object.keys({ ...old, ...next }).flatMap((name) => {
        const [before, after] = [ownValue(old, name) ?? null, ownValue(next, name) ?? null];
        return JSON.stringify(before) === JSON.stringify(after) ? [] : change(name, textOf(before), textOf(after));
      });
    }
    case "DELETE_SUBJECT":
    case "CLEAR_SUBJECT":
      return [change("versions", null, value && key.keytype === "DELETE_SUBJECT" ? "soft-deleted" : "deleted")];
  }
}

function versionText(id: unknown, isDeleted: boolean): string {
  return `id ${String(id)}${isDeleted ? " (soft-deleted)" : ""}`;
}

function textOf(value: unknown): string | null {
  if (value === undefined || value === null) return null;
  return typeof value === "string" || typeof value === "boolean" ? String(value) : "(hidden)";
}
