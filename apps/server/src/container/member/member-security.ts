/** CM4 and CM5: the cluster secret, and the protocols of a member's listeners. No I/O. */
import { HTTP_LISTENER, PEER_LISTENER } from "@vitrine/core";
import { hasAuthorizer, listOf, type Properties, protocolOf, usesTls } from "../../node/security/protocols.ts";
import { type Outcome, failure } from "../../outcome.ts";
import type { Settings } from "../../secure/secure-settings.ts";
import type { MemberListeners } from "./member-listeners.ts";

export const SECRET_VARIABLE = "VITRINE_CLUSTER_SECRET";
export const USE_BUNDLE = "for TLS between nodes, create their files with `vitrine bundle`";
const SECRET_CHARACTERS_MIN = 16;
const SET_SECRET = `set ${SECRET_VARIABLE} in every container to one random value, such as from openssl rand -hex 32`;

interface MemberSecurity {
  readonly secret: string;
  readonly settings: Settings;
  readonly warnings: readonly string[];
}

/** Throws ListenerSettingError. */
export function memberSecurity(
  properties: Properties,
  { broker }: MemberListeners,
  { clusterId, secret }: { readonly clusterId: string; readonly secret: string | null },
): Outcome<MemberSecurity> {
  const protocol = (name: string) => protocolOf(properties, name);
  const controllers = listOf(properties, "controller.listener.names").map((name) => name.toUpperCase());
  const clients = broker?.clients.map(({ bound }) => bound.name) ?? [];
  const own = [...controllers, PEER_LISTENER, HTTP_LISTENER];
  // Replication would use the plaintext peer listener instead of an encrypted inter-broker listener.
  const encrypted = [...own, ...(broker ? [broker.interBrokerName] : [])].find((name) => usesTls(protocol(name)));
  if (encrypted !== undefined) {
    const other = own.includes(encrypted)
      ? ""
      : " Otherwise, name a listener without TLS in inter.broker.listener.name.";
    return failure(
      `Listener ${encrypted} cannot use ${protocol(encrypted)}, because traffic between containers is not ` +
        `encrypted; ${USE_BUNDLE}.${other}`,
    );
  }
  const protections = [
    ...[...clients, ...own].flatMap((name) =>
      protocol(name) === "PLAINTEXT" ? [] : `listener ${name} uses ${protocol(name)}`,
    ),
    ...(hasAuthorizer(properties) ? ["ACLs are enabled"] : []),
    ...(properties.get("vitrine.http.authentication.enable") === "true" ? ["HTTP authentication is enabled"] : []),
  ];
  if (secret === null && protections.length > 0)
    return failure(`The nodes need a secret to authenticate each other, because ${protections[0]}; ${SET_SECRET}.`);
  if (secret !== null && secret.length < SECRET_CHARACTERS_MIN)
    return failure(`${SECRET_VARIABLE} has fewer than ${SECRET_CHARACTERS_MIN} characters; ${SET_SECRET}.`);
  const warnings: string[] = [];
  const open = clients.filter((name) => protocol(name) === "PLAINTEXT");
  if (open.length > 0)
    warnings.push(`Open to the network without encryption or authentication: Kafka listener ${open.join(", ")}.`);
  // The internal listener requires the secret if any listener uses SASL.
  const peer = `${PEER_LISTENER}:${secret === null ? "PLAINTEXT" : "SASL_PLAINTEXT"}`;
  const settings = {
    "listener.security.protocol.map": [...clients.map((name) => `${name}:${protocol(name)}`), peer].join(),
  };
  return { ok: true, value: { secret: secret ?? `unauthenticated-${clusterId}`, settings, warnings } };
}
