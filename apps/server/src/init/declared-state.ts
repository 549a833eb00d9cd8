/** The validated contents of `--init` and `--topic`. Plain JSON, so that it can be sent to the gateway's process. */
import type { AclBody } from "@vitrine/api";

export interface DeclaredState {
  readonly schemas: readonly DeclaredSchema[];
  readonly topics: readonly DeclaredTopic[];
  readonly connectors: readonly DeclaredConnector[];
  readonly users: readonly DeclaredUser[];
  readonly acls: readonly DeclaredAcl[];
}

interface Located {
  /** Prefix for messages, such as `init.yaml:3:5: topics[0]`. */
  readonly at: string;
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

/** Bytes, or JSON that is still to be encoded with the topic's schema. */
export type Payload = { readonly base64: string } | { readonly json: string } | null;

export interface SeedRecord extends Located {
  readonly key: Payload;
  readonly value: Payload;
  readonly headers: readonly (readonly [name: string, value: string | null])[];
  readonly partition: number | null;
  readonly timestampMs: number | null;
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
