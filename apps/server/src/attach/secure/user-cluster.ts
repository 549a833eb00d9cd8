/** An attached cluster on which each caller acts as itself. The configured user, if any, only fills the caches. */
import type { ContainedErrors, Principal } from "@vitrine/core";
import { type Cluster, sharedCluster } from "@vitrine/kafka-client/engine";
import { closedKafkaEngine, type KafkaEngine, type KafkaEngineOptions } from "@vitrine/kafka-client/network-engine";
import type { SignInProperties } from "@vitrine/kafka-client/network-engine/client-properties";
import type { HealthCheck } from "@vitrine/http-api";
import type { LiveSource } from "@vitrine/monitoring/live-state";
import { schemaValuesOnDemand } from "@vitrine/schema-registry/on-demand";
import { type AttachedParts, openLive } from "../attached-cluster.ts";
import { KafkaAccounts } from "./kafka-accounts.ts";
import { kafkaAuthentication, type KafkaAuthenticationOptions } from "./kafka-authentication.ts";
import type { KafkaLogin } from "./kafka-login.ts";
import { KafkaLogins } from "./kafka-logins.ts";
import { loginTarget } from "./login-target.ts";

export interface UserClusterParts extends Omit<KafkaAuthenticationOptions, "accounts" | "logins"> {
  readonly engineOptions: KafkaEngineOptions;
  readonly properties: SignInProperties;
  /** The configured user's engine; null if there is no such user. */
  readonly configured: KafkaEngine | null;
  readonly errors: ContainedErrors;
}

export interface UserCluster extends Pick<AttachedParts, "engine" | "security" | "perUser"> {
  /** The engine with the freshest metadata, for the cluster list. */
  observer(): KafkaEngine;
  close(): void;
}

export function openUserCluster({ engineOptions, properties, configured, errors, ...parts }: UserClusterParts) {
  const logins = new KafkaLogins(loginTarget(engineOptions, properties.userTls));
  const accounts = new KafkaAccounts(logins, properties.passwordMechanism);
  const closed = closedKafkaEngine(engineOptions, "the cluster is contacted only for a user who is signed in");
  const engineOf = (principal: Principal) => logins.of(principal)?.engine ?? closed;
  const cluster: Cluster = {
    internal: configured ?? closed,
    engineFor: (caller) => sharedCluster(engineOf(caller.principal)).engineFor(caller),
  };
  /** Creates one value per login, on first use. The getter returns undefined without a login. */
  const perLogin = <Value>(create: (login: KafkaLogin) => Value) => {
    const values = new WeakMap<KafkaLogin, Value>();
    return (principal: Principal) => {
      const login = logins.of(principal);
      if (login !== undefined && !values.has(login)) values.set(login, create(login));
      return login && values.get(login);
    };
  };
  const liveOf = perLogin((login): LiveSource => {
    const { live, stop } = openLive(login.engine, errors);
    login.onClose(stop);
    return live;
  });
  const schemasOf = perLogin(({ engine }) => schemaValuesOnDemand(() => engine));
  const noSchemas = schemaValuesOnDemand(() => closed);
  const ownCaches = { liveOf, schemas: (principal: Principal) => (schemasOf(principal) ?? noSchemas)() };
  return {
    engine: configured ?? closed,
    security: kafkaAuthentication({ ...parts, accounts, logins }),
    perUser: { cluster, health: () => healthOf(configured), ownCaches: configured === null ? ownCaches : null },
    observer: () => configured ?? logins.latest()?.engine ?? closed,
    close: () => logins.close(),
  } satisfies UserCluster;
}

/** Replaces the checks that use the caller's engine, which a health probe does not have. */
function healthOf(configured: KafkaEngine | null): HealthCheck[] {
  const outage = configured?.outage() ?? null;
  const detail =
    outage?.reason ?? (configured === null ? "not checked without a configured user" : "a broker responds");
  return ["metadata", "registered"].map((name) => ({ name, ok: outage === null, detail }));
}
