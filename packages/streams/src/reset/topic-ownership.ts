/** Decides which topics are an application's internal topics (SG41). A name alone is not always enough. */

const SUFFIX =
  /-(?:changelog|repartition|subscription-(?:registration|response)-topic)$|(?<=-KTABLE-FK-JOIN-SUBSCRIPTION-(?:REGISTRATION|RESPONSE)-\d+)-topic$/;
const GENERATED = /^(?:KSTREAM|KTABLE|COGROUPKSTREAM)-/;

export interface OwnershipEvidence {
  /** Topics that the application is known to own. */
  readonly own: ReadonlySet<string>;
  readonly foreign: ReadonlySet<string>;
  /** The ids of all known applications and consumer groups. */
  readonly applicationIds: readonly string[];
}

/** Null if the topic is not named like an internal topic of the application. */
export function ownershipOf(
  topic: string,
  applicationId: string,
  evidence: OwnershipEvidence,
): "own" | "foreign" | "ambiguous" | null {
  const name = internalNameOf(topic, applicationId);
  if (name === null) return null;
  if (evidence.foreign.has(topic)) return "foreign";
  if (evidence.own.has(topic)) return "own";
  const isClaimed = (id: string) => id.length > applicationId.length && internalNameOf(topic, id) !== null;
  if (evidence.applicationIds.some(isClaimed)) return "foreign";
  return GENERATED.test(name) || !name.includes("-") ? "own" : "ambiguous";
}

/** The name of the store or operator in `APPLICATION_ID-NAME-SUFFIX`. */
export function internalNameOf(topic: string, applicationId: string): string | null {
  if (!topic.startsWith(`${applicationId}-`)) return null;
  return topic.slice(applicationId.length + 1, SUFFIX.exec(topic)?.index ?? 0) || null;
}
