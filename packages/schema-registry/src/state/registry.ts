/** The registry state with parsed schemas and effective settings, from which decisions and responses are made. */
import { LruMap } from "@vitrine/core";
import type { ResolvedReference, SchemaReference } from "@vitrine/formats/schema";
import type { RunTask } from "../budget/tasks.ts";
import { contextOf, GLOBAL_CONTEXT, subjectIn, wholeContext } from "../qualified-subject.ts";
import type { Mode, RegistrySettings, SchemaContent } from "../types.ts";
import { runUnbounded } from "../budget/run-steps.ts";
import { type SchemaSource, schemaSource } from "../budget/schema-source.ts";
import { guidOf } from "./guid.ts";
import { inspect, type InspectedSchema } from "./inspected-schema.ts";
import { type IdentifiedSchema, RegistryState, type SchemaVersion } from "./registry-state.ts";
import { RetiredIds } from "./retired-ids.ts";

const PARSED_MAX = 2_000;
/** Includes transitive references. */
const REFERENCES_MAX = 1_000;

export const DEFAULT_SETTINGS = {
  compatibilityLevel: "BACKWARD",
  normalize: false,
  compatibilityPolicy: "STRICT",
} as const satisfies RegistrySettings;

interface FoundSchema {
  readonly context: string;
  readonly schema: IdentifiedSchema;
}

export class Registry {
  readonly state = new RegistryState();
  readonly retiredIds: RetiredIds;
  /** A cache by immutable content. The oldest entry is evicted first. */
  readonly #parsed = new LruMap<SchemaContent, InspectedSchema | string>(PARSED_MAX);
  readonly #sources = new WeakMap<SchemaContent, SchemaSource>();
  #runTask: RunTask = runUnbounded;

  /** Rebuilt on a miss. */
  #byGuid: ReadonlyMap<string, FoundSchema> = new Map();

  constructor(retiredIds = new RetiredIds()) {
    this.retiredIds = retiredIds;
  }

  /** Runs `decide` with `runTask` doing its schema work. Servers always do, to give that work a time budget. */
  runningTasksWith<Result>(runTask: RunTask, decide: (registry: Registry) => Result): Result {
    const before = this.#runTask;
    this.#runTask = runTask;
    try {
      return decide(this);
    } finally {
      this.#runTask = before;
    }
  }

  /** The schema with its references, unparsed; or which reference is missing. `context`: where they are looked up. */
  sourceOf(context: string, content: SchemaContent): SchemaSource | string {
    const known = this.#sources.get(content);
    if (known !== undefined) return known;
    const found = this.#resolve(context, content.references);
    if (typeof found === "string") return found;
    const source = schemaSource(content.type, content.text, found);
    this.#sources.set(content, source);
    return source;
  }

  /** The schema, or why it is invalid. */
  parse(context: string, content: SchemaContent): InspectedSchema | string {
    const source = this.sourceOf(context, content);
    return typeof source === "string" ? source : inspect(source, (work, input) => this.#runTask(work, input));
  }

  /** A cached `parse`, for registered schemas. */
  parsed(context: string, content: SchemaContent): InspectedSchema | string {
    return this.#parsed.get(content) ?? this.#parsed.put(content, this.parse(context, content));
  }

  contentOf({ subject, id }: SchemaVersion): SchemaContent {
    return this.state.schema(contextOf(subject), id)!.content;
  }

  /** In the first context that has it; null: none. */
  withGuid(guid: string): FoundSchema | null {
    return this.withGuids([guid]).get(guid) ?? null;
  }

  /** Omits unknown GUIDs. Rebuilds the index at most once per call. */
  withGuids(guids: readonly string[]): ReadonlyMap<string, FoundSchema> {
    const isCurrent = (guid: string) => {
      const known = this.#byGuid.get(guid);
      return known !== undefined && this.state.schema(known.context, known.schema.id) === known.schema;
    };
    if (!guids.every(isCurrent)) {
      const found = new Map<string, FoundSchema>();
      for (const context of this.state.contexts())
        for (const schema of this.state.schemas(context)) {
          const of = guidOf(schema.content);
          if (!found.has(of)) found.set(of, { context, schema });
        }
      this.#byGuid = found;
    }
    return new Map(guids.filter(isCurrent).map((guid) => [guid, this.#byGuid.get(guid)!]));
  }

  /** Ascending, without soft-deleted versions. */
  liveVersions(subject: string): readonly SchemaVersion[] {
    return this.state.versions(subject).filter(({ isDeleted }) => !isDeleted);
  }

  /** The effective settings: the subject's override its context's, which override the global ones. */
  settingsFor(subject: string): RegistrySettings {
    return Object.assign(
      {},
      DEFAULT_SETTINGS,
      ...scopesOf(subject)
        .toReversed()
        .map((scope) => this.state.settings(scope)),
    ) as RegistrySettings;
  }

  modeFor(subject: string): Mode {
    const override = [null, wholeContext(GLOBAL_CONTEXT)].find((all) => this.state.mode(all) === "READONLY_OVERRIDE");
    if (override !== undefined) return "READONLY_OVERRIDE";
    for (const scope of scopesOf(subject)) {
      const mode = this.state.mode(scope);
      if (mode !== undefined) return mode;
    }
    return "READWRITE";
  }

  resolveAlias(subject: string): string {
    const { alias } = this.state.settings(subject) ?? {};
    return alias === undefined ? subject : subjectIn(contextOf(subject), alias);
  }

  /** Alias names by target subject. */
  aliases(): ReadonlyMap<string, readonly string[]> {
    const names = [...this.state.scopes()].filter((scope) => scope !== null && this.resolveAlias(scope) !== scope);
    return Map.groupBy(names as readonly string[], (name) => this.resolveAlias(name));
  }

  /** The transitive references in dependency order, or an error message. For duplicate names, the nearest wins. */
  #resolve(context: string, references: readonly SchemaReference[]): readonly ResolvedReference[] | string {
    const contents = new Map<string, SchemaContent>();
    const queue = [{ context, references }];
    for (const next of queue)
      for (const { name, subject, version } of next.references) {
        if (contents.has(name)) continue;
        const at = subjectIn(next.context, subject);
        const row = this.state.version(at, version);
        if (row === undefined) return `it refers to version ${version} of ${at} as ${name}, which does not exist`;
        if (contents.size === REFERENCES_MAX) return `it refers to more than ${REFERENCES_MAX} schemas`;
        const content = this.contentOf(row);
        contents.set(name, content);
        queue.push({ context: contextOf(at), references: content.references });
      }
    const found: ResolvedReference[] = [];
    const add = ({ name }: SchemaReference) => {
      const content = contents.get(name);
      if (content === undefined) return;
      contents.delete(name);
      content.references.forEach(add);
      found.push({ name, text: content.text });
    };
    references.forEach(add);
    return found;
  }
}

/** Narrowest first. */
function scopesOf(subject: string): readonly (string | null)[] {
  return [subject, wholeContext(contextOf(subject)), wholeContext(GLOBAL_CONTEXT), null];
}
