/**
 * Decides where the records of the send dialog go. The dialog's sentences and its requests both come from this plan,
 * and the plan gets both from `destinationOf`, so they cannot disagree.
 */
import { formatInteger, plural } from "../../../format/numbers.ts";
import type { Route } from "../../../rest/send-envelopes.ts";
import { destinationOf, type Letter, originOf, replayRoute, type Routing } from "./dead-letter-replay.ts";

const TOPICS_NAMED_MAX = 8;

export interface SendRequest extends Routing {
  /** The records to send, as far as they are loaded. */
  readonly letters: readonly Letter[];
  /** False if a search has further matches. */
  readonly isComplete: boolean;
  /** Null: they are removed in a replay, and kept in a copy. */
  readonly keepsErrorHeaders: boolean | null;
}

export interface SendPlan {
  /** The topics that the dead letters name, sorted. */
  readonly origins: readonly string[];
  /** Some dead letters return to their topic. Otherwise the records are only copied. */
  readonly isReplay: boolean;
  readonly keepsErrorHeaders: boolean;
  /** The topics that are known to be written. */
  readonly topics: readonly string[];
  /** The loaded records that cannot be sent. */
  readonly rejectedCount: number;
  /** Completes "written to". */
  readonly destinationText: string;
  /** Where dead letters go; null for other records, whose target says it all. */
  readonly summary: string | null;
  /** The records that do not return to their topic. */
  readonly warnings: readonly string[];
  readonly route: (line: string) => Route;
}

export function planSend(request: SendRequest): SendPlan {
  const { target, letters, isComplete } = request;
  const sources = letters.flatMap(({ headers }) => originOf(headers)?.topic ?? []);
  const origins = [...new Set(sources)].toSorted();
  const isReplay = target === null ? origins.length > 0 : origins.includes(target);
  const keepsErrorHeaders = request.keepsErrorHeaders ?? !isReplay;
  const destinations = letters.map((letter) => destinationOf(letter, request));
  const written = destinations.flatMap((one) => ("topic" in one ? one.topic : []));
  const errors = destinations.flatMap((one) => ("error" in one ? one.error : []));
  const topics = target === null ? [...new Set(written)].toSorted() : [target];
  const diverted = target === null ? [] : sources.filter((topic) => topic !== target);
  const isAboutLetters = origins.length > 0;
  return {
    origins,
    isReplay,
    keepsErrorHeaders,
    topics,
    rejectedCount: isAboutLetters ? errors.length : 0,
    destinationText: target ?? (topics.length === 1 && isComplete ? topics[0]! : "their original topics"),
    summary: isAboutLetters ? summaryOf(request, written, isReplay) : null,
    warnings: isAboutLetters
      ? [...diversionWarning(request, diverted), ...relocationWarning(request), ...rejectionWarning(request, errors)]
      : [],
    route: (line) => replayRoute(line, { ...request, keepsErrorHeaders }),
  };
}

function summaryOf({ target, isComplete }: SendRequest, written: readonly string[], isReplay: boolean): string {
  if (target !== null) {
    const partitions = isReplay ? " Its own dead letters return to their original partitions." : "";
    return `Records are written only to ${target}, where every group and queue receives them.${partitions}`;
  }
  const counts = written.length === 0 ? "" : ` ${isComplete ? "That is" : "Of those listed"}: ${tally(written, "to")}.`;
  const readers = "where every group and queue receives it";
  return `Each dead letter returns to its original topic and partition, ${readers}.${counts}`;
}

function diversionWarning({ target, isComplete }: SendRequest, sources: readonly string[]): string[] {
  if (sources.length === 0) return [];
  const letters = `${isComplete ? "" : "At least "}${plural(sources.length, "dead letter")}`;
  const instead = sources.length === 1 ? "its original topic" : "their original topics";
  return [`${letters} will be written to ${target} instead of ${instead}: ${tally(sources, "from")}.`];
}

/** Letters that return to their topic, but name a partition that it does not have, or none. */
function relocationWarning(request: SendRequest): string[] {
  const count = request.letters.filter((letter) => {
    const destination = destinationOf(letter, request);
    const returns = "topic" in destination && destination.topic === originOf(letter.headers)?.topic;
    return returns && destination.partition === null;
  }).length;
  if (count === 0) return [];
  const letters = `${request.isComplete ? "" : "At least "}${plural(count, "dead letter")}`;
  return [`${letters} will be placed by key, because the headers name no partition that the topic has.`];
}

function rejectionWarning({ isComplete }: SendRequest, errors: readonly string[]): string[] {
  if (errors.length === 0) return [];
  const reasons = [...new Set(errors)].slice(0, TOPICS_NAMED_MAX).join("; ");
  return [`${isComplete ? "" : "At least "}${plural(errors.length, "record")} will not be sent: ${reasons}.`];
}

/** Such as "5 to orders, 2 to refunds". */
function tally(topics: readonly string[], preposition: "to" | "from"): string {
  const groups = [...Map.groupBy(topics.toSorted(), (topic) => topic)];
  const named = groups.slice(0, TOPICS_NAMED_MAX);
  const parts = named.map(([topic, { length }]) => `${formatInteger(length)} ${preposition} ${topic}`);
  const rest = groups.slice(TOPICS_NAMED_MAX).flatMap(([, own]) => own);
  if (rest.length > 0) parts.push(`${formatInteger(rest.length)} ${preposition} other topics`);
  return parts.join(", ");
}
