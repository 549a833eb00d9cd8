import type { RecordLocation } from "@vitrine/api";
import { Link } from "@tanstack/react-router";
import type { HTMLAttributes } from "react";

type LinkProps = HTMLAttributes<HTMLAnchorElement> & { search?: Record<string, string>; target?: "_blank" };

/** A link to a topic's page. Its text defaults to the topic's name. */
export function TopicLink({ topic, children = topic, ...link }: LinkProps & { topic: string }) {
  return (
    <Link from="/c/$id" to="/c/$id/topics/$topic" params={{ topic }} {...link}>
      {children}
    </Link>
  );
}

/** A link to a group's page. Its text defaults to the group's id. */
export function GroupLink({ group, children = group, ...link }: LinkProps & { group: string }) {
  return (
    <Link from="/c/$id" to="/c/$id/groups/$group" params={{ group }} {...link}>
      {children}
    </Link>
  );
}

/** The route that opens a record on its topic's page. */
export function recordRoute({ topic, partition, offset }: RecordLocation, group?: string) {
  return {
    from: "/c/$id",
    to: "/c/$id/topics/$topic",
    params: { topic },
    search: {
      tab: "messages",
      from: String(offset),
      p: String(partition),
      record: `${partition}:${offset}`,
      ...(group !== undefined && { group }),
    },
  } as const;
}
