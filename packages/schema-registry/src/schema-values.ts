/** Values of a topic with its schemas: written as serializers write them, and read back as JSON. */
import { FRAME_BYTES, framed, idIn } from "./frame.ts";
import { contextOf, DEFAULT_CONTEXT } from "./qualified-subject.ts";
import { Refusal, refusals } from "./refusal.ts";
import { type RegistryAccess, versionOf } from "./rest/exchange.ts";
import type { Registry } from "./state/registry.ts";
import type { SchemaVersion } from "./state/registry-state.ts";
import type { EditableValue } from "./words.ts";
import type { SchemaSource } from "./work/schema-source.ts";
import { type Outcome, schemaWork } from "./work/schema-work.ts";
import type { Unfinished } from "./work/time-limit.ts";

/** Which schema a value has, for people. */
export interface SchemaOfValue {
  readonly id: number;
  readonly type: string;
  readonly subject: string;
  readonly version: number;
  /** What the schema calls it; null: nothing. */
  readonly name: string | null;
}

/** It begins like a value with a schema, and is none that can be read. */
type Unreadable = { readonly fault: string };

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
}

type DecodeTask = "decode" | "decodeForEdit";
type Decoded<Task extends DecodeTask> = Exclude<Outcome<Task>, Unreadable | Unfinished>;

export class SchemaValues {
  readonly #registry: RegistryAccess;

  constructor(registry: RegistryAccess) {
    this.#registry = registry;
  }

  /** `said`: `latest` of the topic's own subject, an id, or `SUBJECT:VERSION`. */
  async writerFor(topic: string, said: string): Promise<ValueWriter | Refusal> {
    const found = await this.#registry.read((registry) => {
      const row = choose(registry, subjectOf(topic), said);
      if (row instanceof Refusal) return row;
      const schema = registry.sourceOf(contextOf(row.subject), registry.contentOf(row));
      return typeof schema === "string" ? refusals.invalidSchema(schema) : { id: row.id, schema };
    });
    if (found instanceof Refusal) return found;
    const { id, schema } = found;
    const work = { owner: schema.digest, schema };
    const refusal = await unusable(schema);
    if (refusal !== null) return refusal;
    const frame = (outcomes: readonly Outcome<"encode">[]) => outcomes.map((outcome) => encoded(id, outcome));
    return {
      encode: (jsons) => schemaWork.run({ ...work, task: "encode" }, jsons).then(frame),
      encodeEdited: (edited) => schemaWork.run({ ...work, task: "encodeEdited" }, edited).then(frame),
    };
  }

  /** Those that the subject never had. What is not known is looked up before it is told. */
  async unregistered(subject: string, ids: readonly number[]): Promise<readonly number[] | Refusal> {
    const missing = (registry: Registry) => {
      const known = new Set(registry.state.versions(registry.behindAlias(subject)).map(({ id }) => id));
      return ids.filter((id) => !known.has(id));
    };
    const found = missing(this.#registry.known);
    return found.length === 0 ? found : this.#registry.read(missing);
  }

  /** One result for each value: null if it names no schema. */
  decode(topic: string, values: readonly Uint8Array[]): Promise<(ReadValue | null)[]> {
    return this.#decode("decode", topic, values, ({ json }, schema) => ({ schema, json }));
  }

  /** SR27. null for a value that names no schema. */
  decodeForEdit(topic: string, values: readonly Uint8Array[]): Promise<(EditValue | null)[]> {
    return this.#decode("decodeForEdit", topic, values, ({ text, message, exact }, schema) => ({
      text,
      message,
      schema,
      exact,
    }));
  }

  async #decode<Task extends DecodeTask, Read>(
    task: Task,
    topic: string,
    values: readonly Uint8Array[],
    toRead: (decoded: Decoded<Task>, schema: SchemaOfValue) => Read,
  ): Promise<(Read | Unreadable | null)[]> {
    const ids = values.map((value) => idIn(value));
    if (ids.some((id) => id !== null && this.#registry.known.state.schema(DEFAULT_CONTEXT, id) === undefined)) {
      const refusal = await this.#registry.read(() => null);
      if (refusal instanceof Refusal) return ids.map((id) => (id === null ? null : { fault: refusal.message }));
    }
    const results: (Read | Unreadable | null)[] = values.map(() => null);
    const decodeGroup = async (id: number, indexes: readonly number[]) => {
      const found = await schemaById(this.#registry.known, topic, id);
      if ("fault" in found) return indexes.forEach((index) => (results[index] = found));
      const { schema, about } = found;
      const payloads = indexes.map((index) => values[index]!.subarray(FRAME_BYTES));
      const outcomes = await schemaWork.run<DecodeTask>({ owner: schema.digest, task, schema }, payloads);
      for (const [at, outcome] of outcomes.entries())
        results[indexes[at]!] =
          "unfinished" in outcome
            ? { fault: `it was not decoded with schema ${id}: ${outcome.message}` }
            : "fault" in outcome
              ? { fault: `${CANNOT[task]} ${id}: ${outcome.fault}` }
              : toRead(outcome as Decoded<Task>, { ...about, name: outcome.name });
    };
    const groups = Map.groupBy(ids.keys(), (index) => ids[index]!);
    await Promise.all([...groups].flatMap(([id, indexes]) => (id === null ? [] : [decodeGroup(id, indexes)])));
    return results;
  }
}

const CANNOT = { decode: "it is no value of its schema", decodeForEdit: "it cannot be edited with schema" };

/** Schemas that are known to parse. */
const parseable = new WeakSet<SchemaSource>();

/** Checked first, so that an unusable schema is not reported as an invalid value, and spends its budget only once. */
async function unusable(schema: SchemaSource): Promise<Refusal | null> {
  if (parseable.has(schema)) return null;
  const outcome = (await schemaWork.run({ owner: schema.digest, task: "describe", schema }, [null]))[0]!;
  if ("fault" in outcome) return refusals.invalidSchema(outcome.fault);
  if ("unfinished" in outcome)
    return (outcome.unfinished === "busy" ? refusals.timedOut : refusals.invalidSchema)(outcome.message);
  parseable.add(schema);
  return null;
}

/** As serializers call it, unless they are told otherwise. */
function subjectOf(topic: string): string {
  return `${topic}-value`;
}

function choose(registry: Registry, own: string, said: string): SchemaVersion | Refusal {
  if (said === "latest") return versionOf(registry, registry.behindAlias(own), said, false);
  if (/^\d{1,10}$/.test(said)) {
    const schema = registry.state.schema(DEFAULT_CONTEXT, Number(said));
    return schema === undefined ? refusals.unknownSchema(`with the id ${said}`) : versionIn(schema.versions, own);
  }
  const colon = said.lastIndexOf(":");
  return versionOf(registry, registry.behindAlias(said.slice(0, colon)), said.slice(colon + 1), false);
}

/** Of the subject, if it is there. */
function versionIn(versions: Iterable<SchemaVersion>, subject: string): SchemaVersion {
  const rows = [...versions];
  return rows.find((row) => row.subject === subject) ?? rows[0]!;
}

function encoded(id: number, outcome: Outcome<"encode">): Encoded {
  if ("unfinished" in outcome) return { fault: outcome.message, unfinished: outcome.unfinished };
  return "fault" in outcome ? outcome : { bytes: framed(id, outcome.bytes) };
}

async function schemaById(
  registry: Registry,
  topic: string,
  id: number,
): Promise<{ readonly schema: SchemaSource; readonly about: Omit<SchemaOfValue, "name"> } | Unreadable> {
  const known = registry.state.schema(DEFAULT_CONTEXT, id);
  if (known === undefined)
    return { fault: `it begins like a value with the schema ${id}, which this cluster's registry does not have` };
  const { subject, version } = versionIn(known.versions, subjectOf(topic));
  const schema = registry.sourceOf(DEFAULT_CONTEXT, known.content);
  if (typeof schema === "string") return { fault: `its schema ${id} cannot be read: ${schema}` };
  const refusal = await unusable(schema);
  if (refusal !== null) return { fault: `its schema ${id} cannot be read: ${refusal.message}` };
  return { schema, about: { id, type: schema.type, subject, version } };
}
