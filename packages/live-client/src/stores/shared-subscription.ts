/**
 * Lets stores that ask for the same records at the same time use one subscription, as 200 components do that mount in
 * one render. A store can join only until the subscription first reports something. After that, `latest` or `-20`
 * would mean other records for it, and it would have missed the first ones.
 */
import type { OnRecords, RecordsClient, SubscribeOptions, Subscription } from "../browser-types.ts";
import { OBSERVER, type Observer } from "../client-activity.ts";
import { registryOf, selectionKeyOf } from "./sharing.ts";

export type StoreSubscription = Pick<Subscription, "cursor" | "close">;

interface Member {
  readonly onRecords: OnRecords<never>;
  readonly options: SubscribeOptions & { readonly [OBSERVER]: Observer };
}

interface StartingSubscription {
  readonly members: Set<Member>;
  readonly subscription: Subscription;
}

/** Like `client.subscribe`. The callbacks must be synchronous. */
export function subscribeShared<Value>(
  client: RecordsClient,
  topics: readonly string[],
  onRecords: OnRecords<Value>,
  options: Member["options"],
): StoreSubscription {
  const member: Member = { onRecords, options };
  const starting = registryOf<StartingSubscription>(client, "starting");
  const selection = selectionKeyOf(topics, options);
  // The observer's flags are part of the request, and its functions are not.
  const request = selection && selection + JSON.stringify(options[OBSERVER]);
  const joined = request ? starting.get(request) : undefined;
  const members = (joined?.members ?? new Set<Member>()).add(member);
  let isJoinable = true;
  const closeToNewMembers = () => {
    isJoinable = false;
    if (request && starting.get(request)?.members === members) starting.delete(request);
  };
  const subscription = joined?.subscription ?? subscribeForAll(client, topics, members, closeToNewMembers);
  // An application's substitute for the client may have reported something already.
  if (request && isJoinable) starting.set(request, { members, subscription });
  return {
    cursor: (topic) => subscription.cursor(topic),
    close() {
      if (!members.delete(member) || members.size > 0) return;
      closeToNewMembers();
      subscription.close();
    },
  };
}

function subscribeForAll(client: RecordsClient, topics: readonly string[], members: Set<Member>, onReport: () => void) {
  const first = [...members][0]!;
  /** Copies a part of the first member. Each of its functions calls the function of that name of every member. */
  const forAll = <Part extends object>(partOf: (member: Member) => Part): Part => {
    const callAll = (name: string, parameters: unknown[]) => {
      onReport();
      for (const member of members) (Reflect.get(partOf(member), name) as Callback | undefined)?.(...parameters);
    };
    const fields = Object.entries(partOf(first)).map(([name, field]: [string, unknown]) => [
      name,
      typeof field === "function" ? (...parameters: unknown[]) => callAll(name, parameters) : field,
    ]);
    return Object.fromEntries(fields) as Part;
  };
  const options = { ...forAll((member) => member.options), [OBSERVER]: forAll((member) => member.options[OBSERVER]) };
  return client.subscribe(topics, forAll((member) => member).onRecords, options);
}

type Callback = (...parameters: unknown[]) => void;
