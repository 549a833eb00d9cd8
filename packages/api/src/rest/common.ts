import Type from "typebox";
import type { TProperties, TSchema, TSchemaOptions, TUnsafe } from "typebox";

/** An offset in JSON: a number in [0, 2^53). */
export const OffsetSchema = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });

/** A broker or controller id, or -1 for none. */
export const NodeIdSchema = Type.Integer({ minimum: -1, maximum: 2_147_483_647 });

export const PartitionSchema = Type.Integer({ minimum: 0, maximum: 2_147_483_647 });

/** An object whose keys are partition numbers. A key pattern alone would let other keys pass, with any value. */
export function byPartition<Value extends TSchema>(value: Value, options?: TSchemaOptions) {
  return Type.Record(Type.String(), value, { ...options, propertyNames: { pattern: "^[0-9]{1,9}$" } });
}

/** The body of every error response (RFC 9457), with content type application/problem+json. */
export const ProblemSchema = Type.Object(
  {
    type: Type.String({ description: "/problems/SLUG: a stable identifier, and the path that explains it" }),
    title: Type.String(),
    status: Type.Integer(),
    detail: Type.String({ description: "what failed and how to fix it" }),
    instance: Type.Optional(Type.String()),
    kafka_code: Type.Optional(Type.Integer()),
    kafka_error: Type.Optional(Type.String()),
    retriable: Type.Boolean({ description: "the same request may succeed later" }),
    side_effects: literals(["none", "possible", "applied"]),
    hint: Type.Optional(Type.String()),
    current_version: Type.Optional(Nullable(Type.String({ description: "in the 412 of a conditional write" }))),
    errors: Type.Optional(
      Type.Array(Type.Object({ pointer: Type.String(), detail: Type.String(), hint: Type.Optional(Type.String()) })),
    ),
  },
  { additionalProperties: true },
);

/** One page of a list: `next` is the cursor of the following page, or null at the end. */
export function PageSchema<Item extends TSchema>(item: Item) {
  return Type.Object({ data: Type.Array(item), next: Type.Union([Type.String(), Type.Null()]) });
}

/** A page of a list that is collected from all coordinators. */
export function CoordinatorPageSchema<Item extends TSchema>(item: Item) {
  const description = "with partial=1: the brokers that did not respond, if any";
  return Type.Object({
    ...PageSchema(item).properties,
    unavailable: Type.Optional(Type.Array(NodeIdSchema, { description })),
  });
}

/** An object schema that rejects unknown fields. */
export function strictObject<Properties extends TProperties>(properties: Properties) {
  return Type.Object(properties, { additionalProperties: false });
}

export function Nullable<Schema extends TSchema>(schema: Schema) {
  return Type.Union([schema, Type.Null()]);
}

/** One of these strings. Unlike `Type.Enum`, it is a union of constants, whose errors name every choice. */
export function literals<const Values extends readonly string[]>(values: Values, options?: TSchemaOptions) {
  const members = values.map((value) => Type.Literal(value));
  return Type.Union(members, options) as unknown as TUnsafe<Values[number]>;
}
