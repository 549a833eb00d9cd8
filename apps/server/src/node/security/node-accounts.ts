/** The users, API tokens and ACLs in a node's metadata image, for HTTP authentication. */
import { saltPassword, SCRAM_MECHANISMS, verifyPassword } from "@vitrine/security/authentication";
import { apiTokenRequest, type Broker } from "@vitrine/broker";
import { type Actor, isBlocked, NODE_PRINCIPAL } from "@vitrine/core";
import type { Cluster } from "@vitrine/kafka-client/engine";
import type { Accounts } from "@vitrine/http-api/security";
import { Admin, check, controllerCall, fail, failureOf } from "@vitrine/kafka-client";
import { scramKey, userStateOf } from "@vitrine/metadata";
import { ApiKey } from "@vitrine/protocol/types";
import { permissionsOf, UNRESTRICTED } from "@vitrine/security";
import { nodeUsers } from "./node-users.ts";

export function nodeAccounts(broker: Broker, cluster: Cluster): Accounts {
  const { access } = broker;
  const credentialsOf = (user: string) =>
    SCRAM_MECHANISMS.flatMap((mechanism) => broker.image.scramCredentials.get(scramKey(user, mechanism)) ?? []);
  const stateOf = (user: string) => userStateOf(broker.image, user);
  const readFingerprint = (user: string) => {
    const keys = credentialsOf(user).map(({ storedKey }) => Buffer.from(storedKey).toString("base64"));
    if (keys.length === 0) return null;
    // Disabling a user ends its logins as a password change does.
    const state = stateOf(user);
    return [...keys, ...(state ? [state.status, state.revokedMs] : [])].join(" ");
  };
  // Every open stream compares its fingerprint once a second. Only existing users are cached, which bounds the map.
  const fingerprints = new WeakMap<object, Map<string, string>>();
  const fingerprintOf = (user: string) => {
    const known = fingerprints.get(broker.image) ?? new Map<string, string>();
    const cached = known.get(user);
    if (cached !== undefined) return cached;
    const fingerprint = readFingerprint(user);
    if (fingerprint !== null) fingerprints.set(broker.image, known.set(user, fingerprint));
    return fingerprint;
  };
  /** Users need no ACL for their own password and tokens, so the node makes the change in their name. */
  const adminFor = (actor: Actor) => new Admin(cluster.engineFor({ principal: NODE_PRINCIPAL, actor }));
  return {
    isLoaded: () => broker.hasCaughtUp,
    fingerprintOf,
    users: nodeUsers(broker, adminFor),
    isSuperUser: (name) => access.authorizer.isSuperUser({ type: "User", name }),
    async verifyPassword(user, password) {
      const fingerprint = fingerprintOf(user);
      const isEnabled = !isBlocked(stateOf(user));
      return (await verifyPassword(password, credentialsOf(user))) && isEnabled ? fingerprint : null;
    },
    permissionsOf: (principal) =>
      access.isEnabled
        ? permissionsOf(
            principal,
            () => access.authorizer,
            (denied) => access.recordDenial(denied, "HTTP"),
          )
        : UNRESTRICTED,
    async changePassword(name, password, actor) {
      const admin = adminFor(actor);
      const salted = await Promise.all(SCRAM_MECHANISMS.map((mechanism) => saltPassword(password, mechanism)));
      // Kafka's request may name a user only once.
      for (const credential of salted) await admin.upsertScramCredentials([{ name, ...credential }]);
      await untilVisible(admin, () =>
        salted.every(({ salt }) => credentialsOf(name).some((stored) => Buffer.compare(stored.salt, salt) === 0)),
      );
    },
    tokens: {
      all: () => broker.image.apiTokens,
      async change(id, token, actor) {
        const admin = adminFor(actor);
        const request = apiTokenRequest({ id, token });
        const { responses } = await controllerCall(
          admin.engine,
          ApiKey.IncrementalAlterConfigs,
          request,
          (body) => body.responses[0],
        );
        for (const row of responses) check(row.errorCode, row.errorMessage, "the API token cannot be changed");
        await untilVisible(admin, () => broker.image.apiTokens.has(id) === (token !== null));
      },
    },
  };
}

async function untilVisible(admin: Admin, isVisible: () => boolean): Promise<void> {
  if (await admin.awaitMetadata(isVisible)) return;
  const message = "the controller accepted the change, but this process has not received it yet";
  fail(failureOf("REQUEST_TIMED_OUT", message, { sideEffects: "possible" }));
}
