/** Types for the `init` option of `startVitrine()`. They mirror the init file, which the manual describes. */
export type JsonValue =
  | string
  | number
  | boolean
  | null
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue | undefined };

type Settings = Readonly<Record<string, string | number | boolean>>;

export interface VitrineInit {
  readonly topics?: readonly InitTopic[];
  readonly schemas?: readonly InitSchema[];
  readonly connectors?: readonly { readonly name: string; readonly config: Settings }[];
  readonly users?: readonly InitUser[];
  /** Requires `secure`. */
  readonly acls?: readonly InitAcl[];
}

export interface InitUser {
  readonly name: string;
  /** At least 8 characters. */
  readonly password: string;
  /** A preset of ACLs. Without a role or ACLs, the user may do nothing. */
  readonly role?: "viewer" | "operator" | "admin";
}

export interface InitAcl {
  /** For example `User:billing`. */
  readonly principal: string;
  readonly resource_type: "TOPIC" | "GROUP" | "CLUSTER" | "TRANSACTIONAL_ID" | "SUBJECT";
  /** `*` is every resource. Required except for CLUSTER. */
  readonly resource_name?: string;
  readonly pattern_type?: "LITERAL" | "PREFIXED";
  readonly operation:
    | "ALL"
    | "READ"
    | "WRITE"
    | "CREATE"
    | "DELETE"
    | "ALTER"
    | "DESCRIBE"
    | "DESCRIBE_CONFIGS"
    | "ALTER_CONFIGS"
    | "IDEMPOTENT_WRITE";
  readonly permission?: "ALLOW" | "DENY";
  readonly host?: string;
}

export interface InitTopic {
  readonly name: string;
  readonly partitions?: number;
  readonly replication?: number;
  readonly config?: Settings;
  /** Schema of the seed values: `latest`, an ID, `SUBJECT:VERSION` or `none`. Default: the declared `NAME-value`. */
  readonly schema?: string | number;
  readonly key_schema?: string | number;
  /** Protobuf message name. */
  readonly message?: string;
  readonly key_message?: string;
  readonly records?: readonly InitRecord[];
}

export interface InitRecord {
  readonly key?: JsonValue;
  readonly key_b64?: string;
  /** A string is stored as text, null as a tombstone, and anything else as JSON. */
  readonly value?: JsonValue;
  readonly value_b64?: string;
  readonly headers?: Readonly<Record<string, string | null>>;
  readonly partition?: number;
  readonly timestamp?: number | string;
}

export interface InitSchema {
  readonly subject: string;
  readonly type?: "AVRO" | "JSON" | "PROTOBUF";
  readonly schema?: JsonValue;
  /** Path of a schema file, relative to the working directory. */
  readonly file?: string;
  readonly compatibility?: string;
  readonly references?: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}
