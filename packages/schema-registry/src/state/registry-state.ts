/** The state built from the records of `_schemas`, in order. Loading, following and writing use the same `apply`. */
import { stableJson } from "@vitrine/formats/json";
import { contextOf, DEFAULT_CONTEXT, subjectIn } from "../qualified-subject.ts";
import type { Mode, RegistrySettings, SchemaContent } from "../types.ts";
import type { RegistryKey } from "./record-key.ts";
import { parseMode, parseSchema, parseSettings } from "./record-value.ts";

export interface SchemaVersion {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly isDeleted: boolean;
  /** When the record was written. */
  readonly writtenMs: number;
}

export interface IdentifiedSchema {
  readonly id: number;
  readonly content: SchemaContent;
  /** Includes soft-deleted versions. */
  readonly versions: Iterable<SchemaVersion>;
}

export interface RecordMetadata {
  readonly writtenMs: number;
  /** In a context's record: the highest id ever assigned. */
  readonly idMax: number | null;
}

class KnownSchema implements IdentifiedSchema {
  readonly id: number;
  readonly content: SchemaContent;
  /** Most schemas have one version, so this saves a map for each. */
  #only: SchemaVersion | null = null;
  /** By subject and version. A schema such as "string" may be in every subject. */
  #rows: Map<string, SchemaVersion> | null = null;

  constructor(id: number, content: SchemaContent) {
    this.id = id;
    this.content = content;
  }

  get versions(): Iterable<SchemaVersion> {
    return this.#rows?.values() ?? (this.#only === null ? [] : [this.#only]);
  }

  get isUsed(): boolean {
    return this.#only !== null || (this.#rows?.size ?? 0) > 0;
  }

  put(row: SchemaVersion): void {
    const only = this.#only;
    if (this.#rows !== null) this.#rows.set(versionKey(row), row);
    else if (only === null || versionKey(only) === versionKey(row)) this.#only = row;
    else {
      this.#rows = new Map([only, row].map((one) => [versionKey(one), one]));
      this.#only = null;
    }
  }

  remove(row: SchemaVersion): void {
    if (this.#rows !== null) this.#rows.delete(versionKey(row));
    else this.#only = null;
  }
}

function versionKey({ subject, version }: SchemaVersion): string {
  return `${subject} ${version}`;
}

class Context {
  readonly byId = new Map<number, KnownSchema>();
  /** Built on first use, because it indexes every schema text and decoding does not need it. */
  #ids: IdsOfContent | null = null;
  idMax = 0;

  idOf(content: SchemaContent): number | undefined {
    if (this.#ids === null) {
      this.#ids = new IdsOfContent();
      for (const schema of this.byId.values()) this.#ids.add(schema);
    }
    return this.#ids.of(content);
  }

  keep(id: number, content: SchemaContent): KnownSchema {
    const known = this.byId.get(id);
    if (known !== undefined) return known;
    const schema = new KnownSchema(id, content);
    this.byId.set(id, schema);
    this.idMax = Math.max(this.idMax, id);
    this.#ids?.add(schema);
    return schema;
  }

  drop(schema: KnownSchema): void {
    this.byId.delete(schema.id);
    this.#ids?.drop(schema);
  }
}

/** By type, references, metadata and rules, and then by text. */
class IdsOfContent {
  readonly #ids = new Map<string, Map<string, number>>();

  of(content: SchemaContent): number | undefined {
    return this.#ids.get(kindOf(content))?.get(content.text);
  }

  add({ id, content }: KnownSchema): void {
    const kind = kindOf(content);
    const ids = this.#ids.getOrInsertComputed(kind, () => new Map<string, number>());
    // An import may give one schema several ids. The first wins.
    if (!ids.has(content.text)) ids.set(content.text, id);
  }

  drop({ id, content }: KnownSchema): void {
    const ids = this.#ids.get(kindOf(content));
    if (ids?.get(content.text) === id) ids.delete(content.text);
  }
}

export class RegistryState {
  readonly #subjects = new Map<string, Map<number, SchemaVersion>>();
  readonly #contexts = new Map<string, Context>([[DEFAULT_CONTEXT, new Context()]]);
  readonly #settings = new Map<string | null, RegistrySettings>();
  readonly #modes = new Map<string | null, Mode>();
  /** `subject version` to the schemas that refer to it. */
  readonly #users = new Map<string, Set<KnownSchema>>();

  apply(key: RegistryKey, value: Readonly<Record<string, unknown>> | null, metadata: RecordMetadata): void {
    switch (key.keytype) {
      case "SCHEMA":
        return this.#applySchema(key.subject, key.version, value, metadata);
      case "DELETE_SUBJECT": {
        const upTo = Number(value?.["version"] ?? 0);
        for (const row of this.versions(key.subject))
          if (row.version <= upTo && !row.isDeleted)
            this.#put({ ...row, isDeleted: true, writtenMs: metadata.writtenMs });
        return;
      }
      case "CLEAR_SUBJECT":
        if (value !== null) for (const row of this.versions(key.subject)) this.#remove(row);
        return;
      case "CONFIG":
        if (value === null) this.#settings.delete(key.subject);
        else this.#settings.set(key.subject, parseSettings(value));
        return;
      case "MODE": {
        const mode = value === null ? null : parseMode(value);
        if (mode === null) this.#modes.delete(key.subject);
        else this.#modes.set(key.subject, mode);
        return;
      }
      case "CONTEXT": {
        const context = this.#context(key.context);
        if (value !== null) context.idMax = Math.max(context.idMax, metadata.idMax ?? 0);
        else if (context.byId.size === 0 && key.context !== DEFAULT_CONTEXT) this.#contexts.delete(key.context);
        return;
      }
    }
  }

  /**
   * Tentatively applies a new version, and returns the undo function. Returns null, without a change, for any other
   * record.
   */
  tryVersion(key: RegistryKey, value: Readonly<Record<string, unknown>> | null): (() => void) | null {
    if (key.keytype !== "SCHEMA" || value === null) return null;
    const { subject, version } = key;
    const context = this.#contexts.get(contextOf(subject));
    if (context === undefined || this.version(subject, version) !== undefined) return null;
    const { idMax } = context;
    this.#applySchema(subject, version, value, { writtenMs: 0, idMax: null });
    return () => {
      this.#remove(this.version(subject, version)!);
      context.idMax = idMax;
    };
  }

  subjects(): Iterable<string> {
    return this.#subjects.keys();
  }

  contexts(): Iterable<string> {
    return this.#contexts.keys();
  }

  /** Ascending, including soft-deleted versions. Empty for an unknown subject. */
  versions(subject: string): readonly SchemaVersion[] {
    return [...this.#versionsOf(subject).values()].toSorted((a, b) => a.version - b.version);
  }

  version(subject: string, version: number): SchemaVersion | undefined {
    return this.#versionsOf(subject).get(version);
  }

  schema(context: string, id: number): IdentifiedSchema | undefined {
    return this.#contexts.get(context)?.byId.get(id);
  }

  schemas(context: string): Iterable<IdentifiedSchema> {
    return this.#contexts.get(context)?.byId.values() ?? [];
  }

  /** The id that equal content has already. */
  idOf(context: string, content: SchemaContent): number | undefined {
    return this.#contexts.get(context)?.idOf(content);
  }

  idMax(context: string): number {
    return this.#contexts.get(context)?.idMax ?? 0;
  }

  /** Ids of schemas that refer to this one, and have a version that is not deleted. */
  usersOf(subject: string, version: number): readonly number[] {
    const isUser = ({ versions }: IdentifiedSchema) => [...versions].some((row) => !row.isDeleted);
    return [...this.referrers(subject, version)].filter(isUser).map(({ id }) => id);
  }

  /** The schemas that refer to this version, in any context, including soft-deleted ones. */
  referrers(subject: string, version: number): Iterable<IdentifiedSchema> {
    return this.#users.get(`${subject} ${version}`) ?? [];
  }

  /** The scope's own settings, without inheritance. Null is the global scope. */
  settings(of: string | null): RegistrySettings | undefined {
    return this.#settings.get(of);
  }

  /** The scopes that have their own settings. */
  scopes(): Iterable<string | null> {
    return this.#settings.keys();
  }

  mode(of: string | null): Mode | undefined {
    return this.#modes.get(of);
  }

  #applySchema(
    subject: string,
    version: number,
    value: Readonly<Record<string, unknown>> | null,
    { writtenMs }: RecordMetadata,
  ): void {
    const before = this.version(subject, version);
    const read = value === null ? null : parseSchema(value);
    if (before !== undefined && before.id !== read?.id) this.#remove(before);
    if (read === null) return;
    const context = this.#context(contextOf(subject));
    const schema = context.keep(read.id, read.content);
    for (const reference of schema.isUsed ? [] : read.content.references)
      this.#usersAt(contextOf(subject), reference).add(schema);
    this.#put({ subject, version, id: read.id, isDeleted: read.isDeleted, writtenMs });
  }

  #put(row: SchemaVersion): void {
    const rows = this.#subjects.get(row.subject) ?? new Map<number, SchemaVersion>();
    this.#subjects.set(row.subject, rows.set(row.version, row));
    const schema = this.#context(contextOf(row.subject)).byId.get(row.id)!;
    schema.put(row);
  }

  #remove(row: SchemaVersion): void {
    const rows = this.#subjects.get(row.subject);
    rows?.delete(row.version);
    if (rows?.size === 0) this.#subjects.delete(row.subject);
    const context = this.#context(contextOf(row.subject));
    const schema = context.byId.get(row.id);
    if (schema === undefined) return;
    schema.remove(row);
    if (schema.isUsed) return;
    context.drop(schema);
    for (const reference of schema.content.references) this.#usersAt(contextOf(row.subject), reference).delete(schema);
  }

  #usersAt(context: string, { subject, version }: { readonly subject: string; readonly version: number }) {
    const at = `${subjectIn(context, subject)} ${version}`;
    return this.#users.getOrInsertComputed(at, () => new Set<KnownSchema>());
  }

  #versionsOf(subject: string): ReadonlyMap<number, SchemaVersion> {
    return this.#subjects.get(subject) ?? NO_VERSIONS;
  }

  #context(name: string): Context {
    return this.#contexts.getOrInsertComputed(name, () => new Context());
  }
}

const NO_VERSIONS: ReadonlyMap<number, SchemaVersion> = new Map();

/** An index key that omits the text, to avoid storing it twice. */
function kindOf({ type, references, metadata, ruleSet }: SchemaContent): string {
  const hasMore = references.length > 0 || metadata !== null || ruleSet !== null;
  return hasMore ? `${type} ${stableJson([references, metadata, ruleSet])}` : type;
}
