/** Encodes a topic's keys and values with their schemas, as serializers do, and decodes them to JSON. */
import type { Cells } from "@vitrine/formats/cells";
import type { Unfinished } from "@vitrine/formats/budget";
import { type Frame, framed, frameOf, type RecordPart, withHeader } from "@vitrine/formats/frame";
import type { EditableValue } from "@vitrine/formats/schema";
import type { Identity } from "@vitrine/http-server";
import { contextOf } from "./qualified-subject.ts";
import { RegistryError, registryErrors } from "./registry-error.ts";
import type { RegistryAccess } from "./rest/exchange.ts";
import {
  type Candidate,
  candidatesOf,
  candidatesOfGuids,
  chooseVersion,
  isShadowed,
  mayDecodeToKey,
} from "./schema-lookup.ts";
import { guidOf } from "./state/guid.ts";
import { SubjectAccess } from "./rest/subject-access.ts";
import type { Registry } from "./state/registry.ts";
import type { SchemaSource } from "./budget/schema-source.ts";
import { type Outcome, schemaWork } from "./budget/schema-work.ts";
import { type SchemaParts, TopicSubjects } from "./topic-subjects.ts";

/** Identifies a value's schema for display. */
export interface SchemaOfValue {
  readonly id: number;
  readonly type: string;
  readonly subject: string;
  readonly version: number;
  /** The record or message name, if any. */
  readonly name: string | null;
}

/** It names a schema and cannot be read. `isUnfinished`: decoding ran out of time or memory. */
type Unreadable = { readonly fault: string; readonly isUnfinished?: true };

export type ReadValue = { readonly schema: SchemaOfValue; readonly json: string } | Unreadable;

/** `exact`: encoding the text gives the same bytes. */
type EditValue = (EditableValue & { readonly schema: SchemaOfValue; readonly exact: boolean }) | Unreadable;

/** `unfinished`: the value was not checked, and may be valid. */
export type Encoded =
  | { readonly bytes: Uint8Array }
  | { readonly fault: string; readonly unfinished?: Unfinished["unfinished"] };

export interface ValueWriter {
  /** From JSON texts to framed bytes, one result for each. */
  encode(jsons: readonly string[]): Promise<readonly Encoded[]>;
  /** The inverse of `decodeForEdit`. */
  encodeEdited(edited: readonly EditableValue[]): Promise<readonly Encoded[]>;
  /** From CSV rows or key cells. The schema gives their types. */
  encodeCells(rows: readonly Cells["row"][], infers: boolean): Promise<readonly Encoded[]>;
  /** For a record that names its schema in a header: splits framed bytes into that header and the rest. */
  withHeader(bytes: Uint8Array): { readonly header: Uint8Array; readonly bytes: Uint8Array };
}

interface CallerOption {
  /** Schemas that it may not read from the registry are treated as unknown. By default, all may be used. */
  readonly caller?: Identity;
}

export interface WriterOptions extends CallerOption {
  readonly part?: RecordPart;
  /** Protobuf: the message's full name; null: the first of the file. Other formats have only one type. */
  readonly message?: string | null;
}

export interface DecodeOptions extends CallerOption {
  readonly part?: RecordPart;
  /** For each key or value, its record's schema id header. */
  readonly headers?: readonly (Uint8Array | null)[];
}

/** Another context may get the same id later, so what an id means in a topic is checked again in the background. */
const RECHECK_MS = 1_000;
const CHECKED_MAX = 10_000;

type DecodeTask = "decode" | "decodeForEdit";
type Decoded<Task extends DecodeTask> = Exclude<Outcome<Task>, Unreadable | Unfinished>;

export class SchemaValues {
  readonly #registry: RegistryAccess;
  /** Subjects with an id or GUID that was looked up in a current state. */
  readonly #checked = new Set<string>();
  #checkedMs = 0;
  readonly #topicSubjects: TopicSubjects;

  constructor(registry: RegistryAccess) {
    this.#registry = registry;
    this.#topicSubjects = new TopicSubjects(registry);
  }

  /** Which of the subjects `TOPIC-key` and `TOPIC-value` have a version that is not deleted. */
  partsOf(topic: string): SchemaParts | Promise<SchemaParts> {
    return this.#topicSubjects.partsOf(topic);
  }

  /** The subjects with a version that is not deleted. */
  subjects({ caller }: CallerOption = {}): Promise<string[] | RegistryError> {
    const access = caller && new SubjectAccess(caller);
    return this.#registry.read(({ state }) =>
      [...state.subjects()].filter(
        (subject) =>
          (access?.allows("DESCRIBE", subject) ?? true) && state.versions(subject).some(({ isDeleted }) => !isDeleted),
      ),
    );
  }

  /** Soft-deleted versions count, because records are still decoded with them. */
  holdsSchemas(): Promise<boolean | RegistryError> {
    return this.#registry.read(({ state }) => [...state.subjects()].some((name) => state.versions(name).length > 0));
  }

  /** `selector`: `latest` of the topic's own subject, an id, or `SUBJECT:VERSION`. */
  async writerFor(topic: string, selector: string, options: WriterOptions = {}): Promise<ValueWriter | RegistryError> {
    const subject = subjectOf(topic, options.part);
    const found = await this.#registry.read((registry) => {
      const row = chooseVersion(registry, subject, selector);
      if (row instanceof RegistryError) return row;
      if (!mayRead(options.caller, registry, row)) return registryErrors.unknownSchema(selector);
      const content = registry.contentOf(row);
      const schema = registry.sourceOf(contextOf(row.subject), content);
      if (typeof schema === "string") return registryErrors.invalidSchema(schema);
      const guid = guidOf(content);
      return { id: isShadowed(registry, subject, row) ? guid : row.id, guid, schema };
    });
    if (found instanceof RegistryError) return found;
    const { id, guid, schema } = found;
    const work = { owner: schema.digest, schema };
    const problem = await unusable(schema);
    if (problem !== null)
      return (problem.unfinished === "busy" ? registryErrors.timedOut : registryErrors.unusableSchema)(problem.message);
    const message = schema.type === "PROTOBUF" ? (options.message ?? null) : null;
    const frame = (outcomes: readonly Outcome<"encode">[]) => outcomes.map((outcome) => encoded(id, outcome));
    const encodeEdited: ValueWriter["encodeEdited"] = (edited) =>
      schemaWork.run({ ...work, task: "encodeEdited" }, edited).then(frame);
    return {
      encode: (jsons) =>
        message === null
          ? schemaWork.run({ ...work, task: "encode" }, jsons).then(frame)
          : encodeEdited(jsons.map((text) => ({ text, message }))),
      encodeEdited,
      encodeCells(rows, infers) {
        const cells = rows.map((row) => ({ row, message, infers }));
        return schemaWork.run({ ...work, task: "encodeCells" }, cells).then(frame);
      },
      withHeader: (bytes) => withHeader(bytes, guid, schema.type),
    };
  }

  /** The ids and GUIDs that the subject never had. One that is not known is looked up before it is reported. */
  async unregistered<Id extends number | string>(
    subject: string,
    ids: readonly Id[],
  ): Promise<readonly Id[] | RegistryError> {
    const missing = (registry: Registry) => {
      const rows = registry.state.versions(registry.resolveAlias(subject));
      const known = new Set<number | string>(rows.map(({ id }) => id));
      if (ids.some((id) => typeof id === "string")) for (const row of rows) known.add(guidOf(registry.contentOf(row)));
      return ids.filter((id) => !known.has(id));
    };
    const found = missing(this.#registry.known);
    return found.length === 0 ? found : this.#registry.read(missing);
  }

  /** Whether one of the topic's keys may decode to this text. An index of the stored keys would not find it. */
  async mayDecodeToKey(topic: string, text: string): Promise<boolean> {
    const found = await this.#registry.read((registry) => mayDecodeToKey(registry, subjectOf(topic, "key"), text));
    return found !== false;
  }

  /** One result for each value: null if it names no schema. */
  decode(topic: string, values: readonly Uint8Array[], options: DecodeOptions = {}): Promise<(ReadValue | null)[]> {
    return this.#decode("decode", { topic, values, ...options }, ({ json }, schema) => ({ schema, json }));
  }

  /** SR27. null for a value that names no schema. */
  async decodeForEdit(
    topic: string,
    values: readonly Uint8Array[],
    options: DecodeOptions = {},
  ): Promise<(EditValue | null)[]> {
    const reads = await this.#decode(
      "decodeForEdit",
      { topic, values, ...options },
      ({ text, message, exact }, schema) => ({
        text,
        message,
        schema,
        exact,
      }),
    );
    return reads.map((read) => (read !== null && "fault" in read ? { fault: read.fault } : read));
  }

  async #decode<Task extends DecodeTask, Read extends { readonly schema: SchemaOfValue }>(
    task: Task,
    {
      topic,
      values,
      part,
      headers = [],
      caller,
    }: DecodeOptions & { readonly topic: string; readonly values: readonly Uint8Array[] },
    toRead: (decoded: Decoded<Task>, schema: SchemaOfValue) => Read,
  ): Promise<(Read | Unreadable | null)[]> {
    const subject = subjectOf(topic, part);
    const frames = values.map((value, at) => frameOf(value, headers[at] ?? null));
    const groups = indexesBySchema(frames);
    const ids = [...groups.keys()];
    const { candidates, refreshError } = await this.#lookUp(subject, ids);
    const results = values.map((_, at): Read | Unreadable | null =>
      frames[at] === null && headers[at] ? { fault: "its schema id header holds neither an id nor a GUID" } : null,
    );
    const decodeGroup = async (id: number | string) => {
      const found = (candidates.get(id) ?? []).filter(({ row }) => mayRead(caller, this.#registry.known, row));
      // Many binary values begin with a 1, and a long key with zeros. Without further evidence they are just that.
      const isFalsePrefix = (at: number) =>
        !headers[at] &&
        (typeof id === "string"
          ? found.length === 0
          : part === "key" && values[at]!.length === 8 && found.every((one) => one.isForValues && !one.isOwn));
      const indexes = groups.get(id)!.filter((at) => !isFalsePrefix(at));
      const group = indexes.map((at) => frames[at]!);
      const tried = await Promise.all(found.map((one) => decodeWith(this.#registry.known, one, task, group, toRead)));
      const orDenied = caller === undefined ? "" : ", or which you are not authorized to read";
      const unknown =
        refreshError?.message ?? `it refers to the schema ${id}, which is not in this cluster's registry${orDenied}`;
      indexes.forEach((index, at) => {
        const only = tried.length === 1 ? tried[0]![at]! : null;
        results[index] =
          only !== null && !("fault" in only)
            ? only
            : (agreed(
                subject,
                tried.map((reads) => reads[at]!),
              ) ?? { fault: unknown });
      });
    };
    await Promise.all(ids.map(decodeGroup));
    return results;
  }

  /** If the refresh fails, the cached state is used and `refreshError` has the reason. */
  async #lookUp(subject: string, ids: readonly (number | string)[]) {
    const find = () => {
      const { known } = this.#registry;
      const byGuid = candidatesOfGuids(
        known,
        subject,
        ids.filter((id) => typeof id === "string"),
      );
      return new Map(
        ids.map((id) => [id, typeof id === "string" ? (byGuid.get(id) ?? []) : candidatesOf(known, subject, id)]),
      );
    };
    if (ids.every((id) => this.#checked.has(`${subject} ${id}`))) {
      if (ids.length > 0 && performance.now() - this.#checkedMs > RECHECK_MS) this.#refresh().catch(() => {});
      return { candidates: find(), refreshError: null };
    }
    const refreshError = await this.#refresh();
    const candidates = find();
    if (this.#checked.size > CHECKED_MAX) this.#checked.clear();
    for (const [id, found] of candidates) if (found.length > 0) this.#checked.add(`${subject} ${id}`);
    return { candidates, refreshError };
  }

  #refresh(): Promise<RegistryError | null> {
    this.#checkedMs = performance.now();
    return this.#registry.read(() => null);
  }
}

function mayRead(caller: Identity | undefined, registry: Registry, row: Candidate["row"]): boolean {
  return caller === undefined || new SubjectAccess(caller).readsAny(registry, [row]);
}

function indexesBySchema(frames: readonly (Frame | null)[]): ReadonlyMap<number | string, readonly number[]> {
  const groups = new Map<number | string, number[]>();
  frames.forEach((frame, at) => {
    if (frame !== null && groups.get(frame.schema)?.push(at) === undefined) groups.set(frame.schema, [at]);
  });
  return groups;
}

/** `isUnchecked`: the value may still be one of this schema. */
type Attempt<Read> = Read | (Unreadable & { readonly isUnchecked?: true });

const UNFINISHED = { isUnchecked: true, isUnfinished: true } as const;

async function decodeWith<Task extends DecodeTask, Read>(
  registry: Registry,
  { row }: Candidate,
  task: Task,
  frames: readonly Frame[],
  toRead: (decoded: Decoded<Task>, schema: SchemaOfValue) => Read,
): Promise<readonly Attempt<Read>[]> {
  const { id, subject, version } = row;
  const unreadable = (message: string, more = {}) =>
    frames.map(() => ({ fault: `its schema ${id} cannot be read: ${message}`, isUnchecked: true as const, ...more }));
  const schema = registry.sourceOf(contextOf(subject), registry.contentOf(row));
  if (typeof schema === "string") return unreadable(schema);
  const problem = await unusable(schema);
  if (problem !== null) return unreadable(problem.message, problem.unfinished === undefined ? {} : UNFINISHED);
  let about: SchemaOfValue = { id, type: schema.type, subject, version, name: null };
  const payloads = frames.map(({ payload }) => payload);
  const outcomes = await schemaWork.run<DecodeTask>({ owner: schema.digest, task, schema }, payloads);
  return outcomes.map((outcome) => {
    if ("unfinished" in outcome)
      return { fault: `it was not decoded with schema ${id}: ${outcome.message}`, ...UNFINISHED };
    if ("fault" in outcome) return { fault: `${CANNOT[task]} ${id}: ${outcome.fault}` };
    if (about.name !== outcome.name) about = { ...about, name: outcome.name };
    return toRead(outcome as Decoded<Task>, about);
  });
}

/** SR28: the one result that the schemas of an id allow. null: there is no such schema. */
function agreed<Read extends { readonly schema: SchemaOfValue }>(
  subject: string,
  attempts: readonly Attempt<Read>[],
): Read | Unreadable | null {
  const reads = attempts.filter((one): one is Read => !("fault" in one));
  const failures = attempts.filter((one) => "fault" in one) as readonly Attempt<never>[];
  const failure = failures.find(({ isUnchecked }) => isUnchecked) ?? (reads.length === 0 ? failures[0] : undefined);
  if (failure !== undefined) return { fault: failure.fault, ...(failure.isUnfinished && { isUnfinished: true }) };
  const [first = null, second] = reads;
  if (first === null || second === undefined) return first;
  const contentOf = (read: Read) => JSON.stringify({ ...read, schema: read.schema.name });
  if (reads.every((read) => contentOf(read) === contentOf(first))) return first;
  const subjects = `${first.schema.subject} and ${second.schema.subject}`;
  return {
    fault: `the id ${first.schema.id} names different schemas in ${subjects}; select a context with {"alias": ":.CONTEXT:${subject}"} in the registry's /config/${subject}`,
  };
}

const CANNOT = { decode: "it does not match its schema", decodeForEdit: "it cannot be edited with schema" };

/** Schemas that are known to parse. */
const parseable = new WeakSet<SchemaSource>();

/** Checked first, so that an unusable schema is not reported as an invalid value, and spends its budget only once. */
async function unusable(schema: SchemaSource): Promise<(Partial<Unfinished> & { readonly message: string }) | null> {
  if (parseable.has(schema)) return null;
  const outcome = (await schemaWork.run({ owner: schema.digest, task: "describe", schema }, [null]))[0]!;
  if ("fault" in outcome) return { message: outcome.fault };
  if ("unfinished" in outcome) return outcome;
  parseable.add(schema);
  return null;
}

/** The default subject name strategy of serializers. */
function subjectOf(topic: string, part: RecordPart = "value"): string {
  return `${topic}-${part}`;
}

function encoded(id: number | string, outcome: Outcome<"encode">): Encoded {
  if ("unfinished" in outcome) return { fault: outcome.message, unfinished: outcome.unfinished };
  return "fault" in outcome ? outcome : { bytes: framed(id, outcome.bytes) };
}
