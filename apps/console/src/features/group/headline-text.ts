import type { GroupFields } from "@vitrine/api";
import { plural } from "../../format/numbers.ts";
import { shortHealthText } from "../groups/short-health-text.ts";

export interface HeadlineText {
  readonly title: string;
  readonly detail: string;
}

/**
 * Splits a group's status message into a title and its explanation, and takes the lag out of it.
 *
 * The message is written for places that show nothing else, such as the CLI, so it counts the lag of the partitions
 * that it is about: "Stalled: lag of 6,024 offsets on 2 partitions". Beside the group's total of 7,522, that would read
 * as a second value of the same figure. The table below the headline has the lag of each partition.
 */
export function headlineText(group: Pick<GroupFields, "verdict_text" | "members">): HeadlineText {
  const message = group.verdict_text
    // A busy group has no lag at one moment and a little at the next. Its title must not alternate with that.
    .replace(/^(?:Caught up: no lag|Keeping up: lag of [\d,]+ offsets?)/, () => `Keeping up: ${consumersText(group)}`)
    .replace(/lag of [\d,]+ offsets? on /, "records are waiting on ")
    // The explanation is capitalized, which must not change a topic's name.
    .replace(/^Offset past the end: /, "$&partition ");
  const title = shortHealthText(message);
  return { title, detail: message.slice(title.length + ": ".length) };
}

/** A consumer that assigns its own partitions commits offsets, but is not a member. */
function consumersText({ members }: Pick<GroupFields, "members">): string {
  if (members === 0) return "records are committed as they arrive";
  return `${plural(members, "member")} ${members === 1 ? "commits" : "commit"} records as they arrive`;
}
