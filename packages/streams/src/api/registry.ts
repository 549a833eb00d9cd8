/** The options of `serdes.avro`, `serdes.protobuf` and `serdes.jsonSchema`. */

/**
 * A schema that another one uses: a version in the registry, or a text to register under `subject` (default: `name`).
 */
export type SchemaReference =
  | { readonly name: string; readonly subject: string; readonly version: number }
  | {
      readonly name: string;
      readonly subject?: string;
      readonly schema: string | object;
      readonly references?: readonly SchemaReference[];
    };

/** `recordName` is the full name of the Avro record or Protobuf message, or the JSON Schema's title. */
export type SubjectNameStrategy =
  | "TopicNameStrategy"
  | "RecordNameStrategy"
  | "TopicRecordNameStrategy"
  | ((topic: string, isKey: boolean, recordName: string | null) => string);

export interface RegistrySerdeOptions {
  /** Several URLs are tried in turn. `mock://NAME` is an in-memory registry for tests. */
  readonly url: string | readonly string[];
  readonly basicAuth?: { readonly username: string; readonly password: string };
  /** A function is called for each request. */
  readonly bearerToken?: string | (() => string);
  /** In PEM format. */
  readonly tls?: {
    readonly ca?: string | Uint8Array;
    readonly cert?: string | Uint8Array;
    readonly key?: string | Uint8Array;
  };
  /** How long one lookup may block the process. Keep it well below the session timeout. Default: 5 s. */
  readonly timeoutMs?: number;
  /**
   * The schema to write with, and for Avro and Protobuf to read as. Without one, an object is read as it was written,
   * and can be written again with the same schema.
   */
  readonly schema?: string | object;
  readonly references?: readonly SchemaReference[];
  /** False: the schema must already be in the subject. Default: true. */
  readonly autoRegisterSchemas?: boolean;
  /** Writes with the subject's latest version, which is looked up once. Default: false. */
  readonly useLatestVersion?: boolean;
  readonly normalizeSchemas?: boolean;
  /** Default: "TopicNameStrategy". */
  readonly subjectNameStrategy?: SubjectNameStrategy;
}

export interface ProtobufSerdeOptions extends RegistrySerdeOptions {
  /** The text of a `.proto` file. */
  readonly schema?: string;
  /** The full name of the message. Default: the first of the file. */
  readonly message?: string;
}
