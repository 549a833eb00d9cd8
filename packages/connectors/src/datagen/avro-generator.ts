/** Generates records from an Avro schema with `arg.properties`, as Avro Random Generator does (IO21). */
import { type ConnectValue, DECIMAL, type Schema } from "@vitrine/connect/plugin";
import { objectOf, ownValue, randomBelow, seededRandom } from "@vitrine/core";
import { type AvroSchema, type AvroType, type AvroUnion, type Json, parseSchemaText } from "@vitrine/formats/codecs";
import { decimalBytes } from "@vitrine/formats/decimal-bytes";
import { readAvroOptions } from "../registry-converters/avro/avro-options.ts";
import { ConnectReader } from "../registry-converters/avro/avro-to-connect.ts";
import {
  type Arguments,
  booleans,
  fractions,
  type Generate,
  integers,
  lengths,
  lengthsOf,
  membersOf,
  strings,
} from "./arg-properties.ts";
import type { RecordSet } from "./quickstarts.ts";

/** The most values that one record may have. */
const VALUES_MAX = 1_000_000;
const FLOAT_MAX = 3.4028234e38;
const DAY_MS = 86_400_000;
const STRING_ARGUMENTS = ["options", "length", "regex", "prefix", "suffix", "iteration"];
const ARGUMENTS = [...STRING_ARGUMENTS, "range", "odds", "keys"];

type Members = { readonly [name: string]: Json };

const connectSchemaOf = (type: AvroType) => new ConnectReader(readAvroOptions(new Map())).schema(type);

interface Generator {
  readonly generate: Generate;
  readonly valuesMax: number;
}

/** Throws if the schema is not a valid record schema, or has properties that cannot be honored. */
export function avroRecordSet(text: string): Omit<RecordSet, "keyField"> {
  // Avro's Java parser accepts comments, and published Datagen schemas have them.
  const json = text.replaceAll(/("(?:[^"\\]|\\.)*")|\/\/[^\n]*|\/\*.*?\*\//gs, "$1");
  const parsed = parseSchemaText("AVRO", json, []);
  if (typeof parsed === "string") throw new Error(parsed);
  const { root: type } = parsed as AvroSchema;
  if (type.kind !== "record") throw new Error(`the schema must be a record, not ${type.kind}`);
  const { generate } = generatorOf(type, []);
  const make: RecordSet["make"] = (random, { iteration }) =>
    generate({ random, iteration }) as ReturnType<RecordSet["make"]>;
  // Finds a regex whose strings never have the required length.
  make(seededRandom(0), { iteration: 0, nowMs: 0 });
  return { schema: connectSchemaOf(type), make };
}

/** `parents` are the records that contain this type. */
function generatorOf(type: AvroType, parents: readonly AvroType[]): Generator {
  if (type.kind === "union") {
    // A recursive branch is never chosen.
    const finite = type.branches.filter((branch) => !parents.includes(branch));
    const branches = finite.map((branch) => ({ wrap: branchValue(type, branch), ...generatorOf(branch, parents) }));
    if (branches.length === 0) throw new Error("the union has no branch that can be generated");
    return {
      generate(draw) {
        const { wrap, generate } = branches[randomBelow(draw.random, branches.length)]!;
        return wrap(generate(draw));
      },
      valuesMax: Math.max(...branches.map(({ valuesMax }) => valuesMax)),
    };
  }
  const args = membersOf(type.properties.get("arg.properties"), "arg.properties", ARGUMENTS);
  if (args.has("options")) return { generate: options(type, args), valuesMax: 1 };
  if (type.kind === "record") {
    if (parents.includes(type)) throw new Error(`${type.name} contains itself; make that field a union with null`);
    const fields = type.fields.map(({ name, type: of }) => {
      try {
        return { name, ...generatorOf(of, [...parents, type]) };
      } catch (error) {
        throw new Error(`field ${name}: ${(error as Error).message}`, { cause: error });
      }
    });
    const valuesMax = fields.reduce((sum, field) => sum + field.valuesMax, 1);
    if (valuesMax > VALUES_MAX)
      throw new Error(`a record could have more than ${VALUES_MAX} values; lower the lengths`);
    return { generate: (draw) => objectOf(fields.map(({ name, generate }) => [name, generate(draw)])), valuesMax };
  }
  if (type.kind !== "array" && type.kind !== "map")
    return { generate: primitives(type, args), valuesMax: args.has("length") ? lengthsOf(args).max : 1 };
  const { generate: item, valuesMax } = generatorOf(type.kind === "array" ? type.items : type.values, parents);
  const { max } = lengthsOf(args);
  const length = lengths(args);
  const keyArgs = membersOf(args.get("keys"), "keys", STRING_ARGUMENTS);
  const key = keyArgs.has("options") ? options({ kind: "string", properties: new Map() }, keyArgs) : strings(keyArgs);
  const generate: Generate = (draw) => {
    // Each item has its own iteration, so that iterated values differ within one record.
    const draws = Array.from({ length: length(draw) }, (_, i) => ({
      ...draw,
      iteration: draw.iteration * (max - 1) + i,
    }));
    return type.kind === "array" ? draws.map(item) : objectOf(draws.map((one) => [key(one) as string, item(one)]));
  };
  return { generate, valuesMax: valuesMax * max };
}

function primitives(
  type: Exclude<AvroType, AvroUnion | { kind: "record" | "array" | "map" }>,
  args: Arguments,
): Generate {
  const schema = connectSchemaOf(type);
  const logicalType = type.properties.get("logicalType");
  const orRange = (min: number, max: number): Arguments => new Map([["range", { min, max }], ...args]);
  if (schema.name === DECIMAL) {
    const scale = scaleOf(schema);
    const limit = 10 ** Math.min(15, Number(type.properties.get("precision") ?? 9) - scale);
    const number = fractions(orRange(0, limit * 0.9), limit * 0.9);
    return (draw) => decimalBytes(number(draw).toFixed(Math.min(scale, 15)), scale);
  }
  switch (type.kind) {
    case "null":
      return () => null;
    case "boolean":
      return booleans(args);
    case "int":
      if (logicalType === "time-millis") return integers(orRange(0, DAY_MS), 32);
      return integers(logicalType === "date" ? orRange(0, 25_000) : args, 32);
    case "long":
      return integers(logicalType === "timestamp-millis" ? orRange(0, 25_000 * DAY_MS) : args, 64);
    case "float": {
      const number = fractions(args, FLOAT_MAX);
      return (draw) => Math.fround(number(draw));
    }
    case "double":
      return fractions(args, Number.MAX_VALUE);
    case "string":
      return strings(logicalType === "uuid" && args.size === 0 ? new Map([["regex", UUID]]) : args);
    case "enum":
      return ({ random }) => type.symbols[randomBelow(random, type.symbols.length)]!;
    case "bytes":
    case "fixed": {
      const length = lengths(type.kind === "fixed" ? new Map([["length", type.sizeBytes]]) : args);
      return (draw) => Uint8Array.from({ length: length(draw) }, () => randomBelow(draw.random, 256));
    }
  }
}

const UUID = "[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}";

const scaleOf = ({ parameters }: Schema) => Number(parameters?.["scale"] ?? 0);

function options(type: AvroType, args: Arguments): Generate {
  const given = args.get("options");
  if (!Array.isArray(given) || given.length === 0)
    throw new Error("options must be a list with at least one value; option files are not supported");
  const other = [...args.keys()].find((name) => ["length", "regex", "iteration", "range"].includes(name));
  if (other !== undefined) throw new Error(`options cannot be combined with ${other}`);
  const values = (given as readonly Json[]).map((option) => {
    const value = optionValue(type, option);
    if (value !== undefined) return value;
    const shown = JSON.stringify(option, (_, member: Json) => (typeof member === "bigint" ? String(member) : member));
    throw new Error(`the option ${shown.slice(0, 200)} is not a valid ${type.kind}`);
  });
  return ({ random }) => values[randomBelow(random, values.length)]!;
}

/** Undefined if the option does not have the type. */
function optionValue(type: AvroType, json: Json): ConnectValue | undefined {
  const isNumber = typeof json === "number" || typeof json === "bigint";
  const members = typeof json === "object" && json !== null && !Array.isArray(json) ? (json as Members) : null;
  const complete = (entries: readonly (readonly [string, ConnectValue | undefined])[]) =>
    entries.some(([, value]) => value === undefined) ? undefined : objectOf(entries as [string, ConnectValue][]);
  switch (type.kind) {
    case "null":
      return json === null ? null : undefined;
    case "boolean":
    case "string":
      return typeof json === type.kind ? json : undefined;
    case "int":
    case "long": {
      const isInteger = typeof json === "bigint" || Number.isInteger(json);
      const integer = isInteger ? BigInt(json as number) : null;
      return integer !== null && BigInt.asIntN(type.kind === "int" ? 32 : 64, integer) === integer ? json : undefined;
    }
    case "float":
    case "double":
      return isNumber ? Number(json) : undefined;
    case "enum":
      return type.symbols.find((symbol) => symbol === json);
    case "bytes":
    case "fixed": {
      const schema = connectSchemaOf(type);
      if (isNumber && schema.name === DECIMAL) return decimalBytes(String(json), scaleOf(schema)) ?? undefined;
      return typeof json === "string" ? Buffer.from(json) : undefined;
    }
    case "array": {
      const items = Array.isArray(json)
        ? (json as readonly Json[]).map((item) => optionValue(type.items, item))
        : [undefined];
      return items.includes(undefined) ? undefined : (items as ConnectValue[]);
    }
    case "map":
      if (members === null) return undefined;
      return complete(Object.entries(members).map(([name, member]) => [name, optionValue(type.values, member)]));
    case "record":
      if (members === null) return undefined;
      return complete(
        type.fields.map(({ name, type: of, defaultValue }) => [
          name,
          optionValue(of, ownValue(members, name) ?? defaultValue ?? null),
        ]),
      );
    case "union": {
      const branch = type.branches.find((one) => optionValue(one, json) !== undefined);
      return branch && branchValue(type, branch)(optionValue(branch, json) ?? null);
    }
  }
}

/** In Connect, a union of several types other than null is a struct with a field for each. */
function branchValue(union: AvroUnion, branch: AvroType): (value: ConnectValue) => ConnectValue {
  const withValue = union.branches.filter(({ kind }) => kind !== "null");
  if (branch.kind === "null" || withValue.length === 1) return (value) => value;
  const fields = connectSchemaOf(union).fields!;
  return (value) => objectOf(fields.map(({ field }, i) => [field, withValue[i] === branch ? value : null]));
}
