/** The permissions that the registry's routes declare. A subject's name depends on the context and on aliases. */
import type { AclOperation } from "@vitrine/core";
import { nameOf } from "../qualified-subject.ts";
import type { RegistryError } from "../registry-error.ts";
import type { Registry } from "../state/registry.ts";
import { type Call, flag, scopeOf, resolvedSubject, subjectOf } from "./exchange.ts";

export interface RouteRule {
  readonly description: string;
  /** Runs before the handler. */
  readonly before?: (call: Call) => RegistryError | null;
  /** Runs in each read or change of the handler, on the same state, so that an alias cannot change in between. */
  readonly within?: (call: Call, registry: Registry) => RegistryError | null;
}

export const AUTHENTICATED: RouteRule = { description: "any authenticated caller; it reveals no subject" };
export const FILTERED: RouteRule = { description: "lists only subjects with DESCRIBE" };
export const BY_SCHEMA: RouteRule = {
  description: "DESCRIBE on one of the schema's subjects, or READ on a topic that may use it",
};

export function onSubject(operation: AclOperation): RouteRule {
  return {
    description: `${operation} on the subject, and on the target of its alias`,
    before: (call) => call.access.require(operation, subjectOf(call)),
    within: (call, registry) => call.access.requireWithAlias(registry, operation, subjectOf(call)),
  };
}

/** `force=true` skips the compatibility check, as changing the subject's level would. */
export const REGISTER: RouteRule = {
  ...onSubject("WRITE"),
  within: (call, registry) =>
    call.access.requireWithAlias(registry, "WRITE", subjectOf(call)) ??
    (flag(call.query, "force") ? call.access.require("ALTER_CONFIGS", resolvedSubject(registry, call)) : null),
};

/** Deserializers fetch references by subject and version. */
export const READ_VERSION: RouteRule = {
  description:
    "DESCRIBE on the subject, READ on a topic that uses it, or access to a schema that refers to this version",
  within(call, registry) {
    const subject = subjectOf(call);
    const isAlias = resolvedSubject(registry, call) !== subject;
    const row = isAlias ? undefined : registry.state.version(subject, Number(call.part("version")));
    if (row !== undefined && call.access.readsVersion(registry, row)) return null;
    return call.access.requireWithAlias(registry, "DESCRIBE", subject);
  },
};

export const READ_SETTINGS: RouteRule = {
  description: "DESCRIBE or ALTER_CONFIGS on the subject; any authenticated caller may read the defaults",
  before(call) {
    const subject = subjectOfSettings(call);
    if (subject === null || call.access.allows("ALTER_CONFIGS", subject)) return null;
    return call.access.require("DESCRIBE", subject);
  },
};

export const ALL_SUBJECTS: RouteRule = {
  description: "an administrator, or ALTER_CONFIGS on all subjects",
  before: ({ access }) => access.requireAllSubjects("change the registry's defaults or a context"),
};

export const CHANGE_SETTINGS: RouteRule = {
  description: `ALTER_CONFIGS on the subject; for defaults and IMPORT mode, ${ALL_SUBJECTS.description}`,
  before(call) {
    const subject = subjectOfSettings(call);
    return subject === null ? ALL_SUBJECTS.before!(call) : call.access.require("ALTER_CONFIGS", subject);
  },
};

/** null: the settings of the registry or of a whole context. */
function subjectOfSettings(call: Call): string | null {
  const scope = scopeOf(call);
  return scope === null || nameOf(scope) === "" ? null : scope;
}

/** The call, with `within` added to its reads and changes. */
export function withRule(call: Call, { within }: Pick<RouteRule, "within">): Call {
  if (within === undefined) return call;
  const { registry } = call;
  return {
    ...call,
    registry: {
      get known() {
        return registry.known;
      },
      read: (respond) => registry.read((state) => within(call, state) ?? respond(state)),
      change: (decide) => registry.change((state) => within(call, state) ?? decide(state)),
    },
  };
}
