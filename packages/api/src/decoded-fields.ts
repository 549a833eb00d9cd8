/** What `value_format=schema` adds to a record, over REST and in frames. */
import Type from "typebox";

const schemaOf = (part: string) =>
  Type.Optional(
    Type.Object(
      {
        id: Type.Integer(),
        type: Type.String(),
        subject: Type.String(),
        version: Type.Integer(),
        name: Type.Union([Type.String(), Type.Null()], { description: "the record's or Protobuf message's full name" }),
      },
      { description: `with value_format=schema: the schema that the ${part} was decoded with` },
    ),
  );

const faultOf = (part: string) =>
  Type.Optional(Type.String({ description: `why a ${part} that names a schema could not be decoded` }));

export const DECODED_VALUE = { schema: schemaOf("value"), schema_fault: faultOf("value") };

export const DECODED_KEY = {
  json: Type.Optional(Type.Unknown({ description: "with value_format=schema: the key as its schema decodes it" })),
  schema: schemaOf("key"),
  fault: faultOf("key"),
};
