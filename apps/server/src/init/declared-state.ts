/** The validated contents of `--init` and `--topic`. Plain JSON, so that it can be sent to the gateway's process. */
import type { AclBody, ChangeQueueBody } from "@vitrine/api";
import type { Outcome } from "../outcome.ts";

export interface InitSource {
  readonly text: string;
  /** For messages. null: the text was generated from an object. */
  readonly name: string | null;
  /** Reads a file that the document refers to. */
  readonly readFile: (path: string) => Outcome<string>;
  readonly readBytes: (path: string) => Outcome<Buffer>;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** IN21: whether this user is left out, so that its password is not needed. */
  readonly skipsUser?: (name: string) => boolean;
}

/** IN21: what the data directory keeps of the declarations. */
export interface StoredDeclarations {
  /** By the kind and name of each declaration, a hash of the version that a start last applied. */
  readonly applied: Readonly<Record<string, string>>;
  /** The values of `--topic`. */
  readonly topics: readonly string[];
  readonly init?: StoredInit | undefined;
}

export interface StoredInit extends Pick<InitSource, "text" | "name"> {
  /** null if the text cannot be read again. */
  readonly path: string | null;
  /** The files that the text refers to, in base64. */
  readonly files: Readonly<Record<string, string>>;
  /** Set in a backup. */
  readonly isCopy?: boolean;
}

export interface Reporter {
  line(text: string): void;
  warn(message: string): void;
}

export interface DeclaredState {
  readonly schemas: readonly DeclaredSchema[];
  readonly topics: readonly DeclaredTopic[];
  readonly sql: readonly SqlStep[];
  readonly queues: readonly DeclaredQueue[];
  readonly connectors: readonly DeclaredConnector[];
  readonly users: readonly DeclaredUser[];
  readonly acls: readonly DeclaredAcl[];
  /** Absent for an ephemeral cluster. */
  readonly toStore?: StoredDeclarations;
}

interface Located {
  /** Prefix for messages, such as `init.yaml:3:5: topics[0]`. */
  readonly at: string;
  /** IN3: an earlier start applied this very declaration, so a difference is a later change. */
  readonly wasApplied?: boolean;
}

export type Settings = readonly (readonly [name: string, value: string])[];

export interface DeclaredSchema extends Located {
  readonly subject: string;
  readonly type: string;
  readonly schema: string;
  readonly compatibility: string | null;
  readonly references: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
}

export interface DeclaredTopic extends Located {
  readonly name: string;
  /** null: the cluster's default. */
  readonly partitions: number | null;
  readonly replication: number | null;
  readonly config: Settings;
  readonly keyEncoding: Encoding | null;
  readonly valueEncoding: Encoding | null;
  readonly records: readonly SeedRecord[];
}

export interface Encoding {
  /** `latest`, an ID or `SUBJECT:VERSION`. null: the last schema declared for the topic's subject. */
  readonly schema: string | null;
  readonly message: string | null;
}

/** Bytes, or JSON that is still to be encoded with the topic's schema. With `cellTypes`, it holds CSV cells. */
export type Payload =
  | { readonly base64: string }
  | { readonly json: string; readonly cellTypes?: "text" | "infer" }
  | null;

export interface SeedRecord extends Located {
  readonly key: Payload;
  readonly value: Payload;
  readonly headers: readonly (readonly [name: string, value: string | null])[];
  readonly partition: number | null;
  readonly timestampMs: number | null;
}

/** `name` is the stream or table that is created or written. */
export type SqlAction =
  | { readonly kind: "session" | "repeatable" }
  | { readonly kind: "source"; readonly name: string; readonly replaces: boolean }
  | { readonly kind: "row"; readonly name: string }
  | { readonly kind: "query"; readonly name: string; readonly sources: readonly string[] };

export type SqlStep = SqlAction & {
  readonly text: string;
  readonly identity: string;
  /** Counts the steps with this identity, from 1. */
  readonly occurrence: number;
  /** Precedes a line number in messages, such as `setup.sql:`. */
  readonly prefix: string;
  readonly line: number;
  readonly wasApplied?: boolean;
};

export interface DeclaredQueue extends Located {
  readonly name: string;
  readonly topic: string;
  readonly settings: ChangeQueueBody;
}

export interface DeclaredConnector extends Located {
  readonly name: string;
  readonly config: Settings;
}

export interface DeclaredUser extends Located {
  readonly name: string;
  readonly password: string;
  readonly role: string | null;
}

export interface DeclaredAcl extends Located {
  readonly acl: AclBody;
}
