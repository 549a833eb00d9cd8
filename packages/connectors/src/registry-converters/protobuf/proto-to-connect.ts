/** Protobuf messages, and their values as JSON, as Connect's schemas and values. */
import {
  type ConnectValue,
  DATE,
  DECIMAL,
  type Schema,
  type SchemaField,
  type SchemaType,
  TIME,
  TIMESTAMP,
} from "@vitrine/connect/plugin";
import { objectOf, ownValue } from "@vitrine/core";
import {
  type DescEnum,
  type DescField,
  type DescMessage,
  formatEditable,
  hasPresence,
  type ProtobufSchema,
  ScalarType,
} from "@vitrine/formats/codecs";
import { rescaled } from "@vitrine/formats/decimal";
import { twosComplement, unscaledOf } from "@vitrine/formats/decimal-bytes";
import {
  DATE_MESSAGE,
  DAY_MS,
  DEBEZIUM_TYPE,
  DECIMAL_MESSAGE,
  isJsonText,
  LOGICAL_NAME,
  PRECISION,
  TIME_MESSAGE,
  TIMESTAMP_MESSAGE,
  UNNAMED,
  WRAPPER,
} from "./names.ts";
import { nullFlagsOf } from "./null-flags.ts";
import type { ProtobufOptions } from "./protobuf-options.ts";

const SCALARS: Readonly<Record<ScalarType, SchemaType>> = {
  [ScalarType.DOUBLE]: "float64",
  [ScalarType.FLOAT]: "float32",
  [ScalarType.INT64]: "int64",
  [ScalarType.UINT64]: "int64",
  [ScalarType.INT32]: "int32",
  [ScalarType.FIXED64]: "int64",
  [ScalarType.FIXED32]: "int64",
  [ScalarType.BOOL]: "boolean",
  [ScalarType.STRING]: "string",
  [ScalarType.BYTES]: "bytes",
  [ScalarType.UINT32]: "int64",
  [ScalarType.SFIXED32]: "int32",
  [ScalarType.SFIXED64]: "int64",
  [ScalarType.SINT32]: "int32",
  [ScalarType.SINT64]: "int64",
};

/** Bounds the power of ten that a record can make the converter compute. */
const SCALE_MAX = 20_000;

interface Reader {
  readonly schema: Schema;
  /** Throws if Connect's type cannot hold the value. */
  readonly read: (json: unknown) => ConnectValue;
}

type Members = Readonly<Record<string, unknown>>;
type Numbers<Name extends string> = Readonly<Record<Name, number>>;

const isEmpty = (collection: unknown) => Object.keys(collection ?? {}).length === 0;

export class MessageReaders {
  readonly #registered: ProtobufSchema;
  readonly #options: ProtobufOptions;
  /** A message may contain itself. */
  readonly #known = new Map<DescMessage, Reader>();

  constructor(registered: ProtobufSchema, options: ProtobufOptions) {
    this.#registered = registered;
    this.#options = options;
  }

  of(message: DescMessage): Reader {
    const { typeName } = message;
    const known = this.#known.get(message);
    if (known !== undefined) return known;
    const fields: SchemaField[] = [];
    const readers: (readonly [name: string, read: Reader["read"], nullFlag: string | undefined])[] = [];
    const schema: Schema = { type: "struct", ...(!message.name.startsWith(UNNAMED) && { name: typeName }), fields };
    const read = (json: unknown) => {
      this.#checkKnown(json, typeName);
      return objectOf(
        readers.map(([name, readField, nullFlag]) => {
          const member = ownValue(json as Members, name);
          // A writer that does not know the flag may have left it set while it added items.
          const isNull = nullFlag !== undefined && ownValue(json as Members, nullFlag) === true && isEmpty(member);
          return [name, member === undefined || isNull ? null : readField(member)];
        }),
      );
    };
    this.#known.set(message, { schema, read });
    const nullFlags = nullFlagsOf(this.#registered, message);
    const hidden = new Set(nullFlags.values());
    for (const field of message.fields.filter((one) => !hidden.has(one))) {
      const [reader, nullFlag] = [this.#field(field), nullFlags.get(field.name)?.name];
      fields.push({
        field: field.name,
        schema: nullFlag === undefined ? reader.schema : { ...reader.schema, optional: true },
      });
      readers.push([field.name, reader.read, nullFlag]);
    }
    return { schema, read };
  }

  #checkKnown(json: unknown, where: string): void {
    if (this.#options.dropsUnknown) return;
    for (const name in json as Members)
      if (name.startsWith("@") || name.startsWith("["))
        throw new Error(
          `${where} has ${name.startsWith("@") ? "unknown fields" : `the extension ${name}`}, which a struct cannot hold; set ignore.unknown.fields=true to drop them`,
        );
  }

  #field(field: DescField): Reader {
    const { schema: underlying, read } = this.#item(field, field);
    const parameters = this.#registered.fieldParameters(field);
    const [name = "", length] = [parameters.get(LOGICAL_NAME), parameters.get("length")];
    const schema: Schema = DEBEZIUM_TYPE.test(name)
      ? { ...underlying, name, version: 1, ...(length && { parameters: { length } }) }
      : underlying;
    if (field.fieldKind === "list")
      return { schema: { type: "array", items: schema }, read: (json) => (json as readonly unknown[]).map(read) };
    if (field.fieldKind === "map")
      return {
        schema: { type: "map", keys: { type: "string" }, values: schema },
        read: (json) => objectOf(Object.entries(json as Members).map(([key, item]) => [key, read(item)])),
      };
    return { schema: hasPresence(field) || field.message !== undefined ? { ...schema, optional: true } : schema, read };
  }

  /** `type` is the field itself, or the value of its wrapper. */
  #item(type: DescField, field: DescField): Reader {
    const where = `${field.parent.typeName}.${field.name}`;
    if (type.enum !== undefined) return this.#enum(type.enum);
    if (type.message === undefined) return this.#scalar(type.scalar!, where);
    const { typeName } = type.message;
    if (isJsonText(typeName)) return { schema: { type: "string", name: typeName }, read: formatEditable };
    if (!typeName.startsWith("google.protobuf.")) return this.#logical(typeName, field, where) ?? this.of(type.message);
    const { schema, read } = WRAPPER.test(typeName)
      ? this.#item(type.message.fields[0]!, field)
      : typeName === TIMESTAMP_MESSAGE && this.#options.timestamps !== "string"
        ? this.#timestamp(where)
        : { schema: { type: "string", name: typeName } as const, read: String };
    return {
      schema,
      read(json) {
        if (typeof json === "object") throw new Error(`${where} is not a valid ${typeName}`);
        return read(json);
      },
    };
  }

  /** An open enum may hold a number that has no name. NullValue is null in JSON. */
  #enum({ typeName, values }: DescEnum): Reader {
    if (!this.#options.numbersEnums)
      return {
        schema: { type: "string", name: typeName },
        read: (json) => String((json as string) ?? values[0]!.name),
      };
    const numbers = new Map<unknown, number>(values.map(({ name, number }) => [name, number]));
    return { schema: { type: "int32", name: typeName }, read: (json) => numbers.get(json) ?? Number(json) };
  }

  #scalar(scalar: ScalarType, where: string): Reader {
    const type = SCALARS[scalar];
    if ((scalar === ScalarType.UINT64 || scalar === ScalarType.FIXED64) && this.#options.uint64 === "decimal")
      return { schema: decimalSchema("0", "20"), read: (json) => twosComplement(BigInt(json as string)) };
    const schema = { type };
    if (type === "float32" || type === "float64") return { schema, read: Number };
    if (type === "bytes") return { schema, read: (json) => Buffer.from(json as string, "base64") };
    if (type !== "int64") return { schema, read: (json) => json as ConnectValue };
    return {
      schema,
      read(json) {
        if (Number.isSafeInteger(Number(json))) return Number(json);
        const value = BigInt(json as string);
        if (value < 2n ** 63n) return value;
        throw new Error(`${where} is ${value}, which does not fit Connect's int64; set uint64.handling.mode=decimal`);
      },
    };
  }

  #timestamp(where: string): Reader {
    const truncates = this.#options.timestamps === "truncate";
    return {
      schema: { type: "int64", name: TIMESTAMP, version: 1 },
      read(json) {
        const text = json as string;
        if (truncates || text.length <= "2024-03-01T12:00:00.000Z".length) return Date.parse(text);
        throw new Error(
          `${where} is ${text}, and Connect's Timestamp has only milliseconds; set timestamp.handling.mode to string or truncate`,
        );
      },
    };
  }

  /** null: the field does not declare a logical type, and is read as the struct that it is. */
  #logical(typeName: string, field: DescField, where: string): Reader | null {
    const parameters = this.#registered.fieldParameters(field);
    const [name, scale = ""] = [parameters.get(LOGICAL_NAME), parameters.get("scale")];
    const exact = (schema: Schema, convert: (json: never) => ConnectValue): Reader => ({
      schema,
      read: (json) => {
        this.#checkKnown(json, where);
        const value = convert(json as never);
        if (value !== null) return value;
        throw new Error(`${where} is ${formatEditable(json).slice(0, 200)}, which its ${schema.name} cannot hold`);
      },
    });
    if (typeName === DATE_MESSAGE && name === DATE) return exact({ type: "int32", name, version: 1 }, daysOf);
    if (typeName === TIME_MESSAGE && name === TIME) return exact({ type: "int32", name, version: 1 }, millisOf);
    if (typeName !== DECIMAL_MESSAGE || !/^-?\d{1,4}$/.test(scale)) return null;
    return exact(decimalSchema(scale, parameters.get("precision")), (json: Numbers<"scale"> & { value: string }) => {
      const decimal = { unscaled: unscaledOf(Buffer.from(json.value, "base64")), scale: json.scale };
      const unscaled = Math.abs(json.scale) > SCALE_MAX ? null : rescaled(decimal, Number(scale));
      return unscaled === null ? null : Buffer.from(twosComplement(unscaled));
    });
  }
}

function decimalSchema(scale: string, precision: string | undefined): Schema {
  return {
    type: "bytes",
    name: DECIMAL,
    version: 1,
    parameters: { scale, ...(precision && { [PRECISION]: precision }) },
  };
}

function daysOf({ year, month, day }: Numbers<"year" | "month" | "day">): number | null {
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  return year > 0 && date.getUTCMonth() === month - 1 && date.getUTCDate() === day ? date.getTime() / DAY_MS : null;
}

function millisOf({ hours, minutes, seconds, nanos }: Numbers<"hours" | "minutes" | "seconds" | "nanos">) {
  const timeMs = ((hours * 60 + minutes) * 60 + seconds) * 1000 + nanos / 1e6;
  const isValid = Math.min(hours, minutes, seconds, nanos) >= 0 && minutes < 60 && seconds < 60 && nanos < 1e9;
  return isValid && Number.isInteger(timeMs) && timeMs <= DAY_MS ? timeMs : null;
}
