/** What the routes share. */
import type { Principal } from "@vitrine/core";
import type { Engine } from "@vitrine/kafka-client/engine";
import type { RegistryAccess } from "../formats/registry-access.ts";
import type { SqlService } from "../server/service.ts";
import type { Sessions } from "./sessions.ts";

/** Sends a request to Kafka Connect's REST API as this user. */
export type ConnectFetch = (principal: Principal, path: string, init: RequestInit) => Promise<Response>;

export interface RestContext {
  readonly service: SqlService;
  /** The service's own connections, which no caller's permissions limit. */
  readonly engine: Engine;
  readonly registry: RegistryAccess;
  /** Null if no Connect worker is configured. */
  readonly connect: ConnectFetch | null;
  readonly sessions: Sessions;
  /** Receives unexpected errors. */
  readonly onError: (error: unknown) => void;
}
