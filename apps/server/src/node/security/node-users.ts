/** The user states and queue owners in a node's metadata image, and the requests that change them. */
import { type Broker, decodeDeadLetterPrincipal, encodeDeadLetterPrincipal, userChangeRequest } from "@vitrine/broker";
import { type Actor, NODE_PRINCIPAL, userNames } from "@vitrine/core";
import type { UserStore } from "@vitrine/http-api/security";
import { type Admin, check, controllerCall } from "@vitrine/kafka-client";
import { configOf, DEAD_LETTER_PRINCIPAL, DEAD_LETTER_TOPIC, storedUserStates, userStateOf } from "@vitrine/metadata";
import { ApiKey, type UserChange } from "@vitrine/protocol/types";

const GROUP_PREFIX = "group:";

export function nodeUsers(broker: Broker, adminFor: (actor: Actor) => Admin): UserStore {
  const stateOf = (name: string) => userStateOf(broker.image, name);
  const send = async (change: UserChange, actor: Actor) => {
    const { engine } = adminFor(actor);
    const request = userChangeRequest(change);
    const { responses } = await controllerCall(
      engine,
      ApiKey.IncrementalAlterConfigs,
      request,
      (body) => body.responses[0],
    );
    for (const row of responses) check(row.errorCode, row.errorMessage, `user ${change.name} cannot be changed`);
  };
  const deadLettersOf = (group: string) => {
    const configs = configOf(broker.image, "group", group);
    const [topic, stored] = [configs.get(DEAD_LETTER_TOPIC)?.trim(), configs.get(DEAD_LETTER_PRINCIPAL)];
    return topic && stored ? { topic, stored, owner: decodeDeadLetterPrincipal(stored) } : null;
  };
  const ownedBy = (name: string) =>
    [...broker.image.configs.keys()].flatMap((key) => {
      const group = key.slice(GROUP_PREFIX.length);
      const found = key.startsWith(GROUP_PREFIX) ? deadLettersOf(group) : null;
      const isOwned = found?.owner.type === "User" && userNames(found.owner.name, found.owner.sso).includes(name);
      return isOwned ? [{ group, from: found.stored }] : [];
    });
  return {
    stateOf,
    names: () => [
      ...storedUserStates(broker.image)
        .keys()
        .filter((name) => stateOf(name)?.status === "disabled"),
      ...broker.image.apiTokens.values().map(({ owner }) => owner),
    ],
    change(name, kind, actor) {
      const { allowIfNoAcl } = broker.access.authorizer.rulesFor(NODE_PRINCIPAL);
      return send({ name, kind, timeMs: Date.now(), allowIfNoAcl }, actor);
    },
    deadLettersOf,
    queuesOf: (name) =>
      ownedBy(name)
        .map(({ group }) => group)
        .toSorted(),
    transferQueues: (name, to, actor) =>
      send({ name, kind: "transfer", groups: ownedBy(name), to: encodeDeadLetterPrincipal(to) }, actor),
  };
}
