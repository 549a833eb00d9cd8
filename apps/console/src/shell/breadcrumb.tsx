import { Link } from "@tanstack/react-router";
import { ChevronRight } from "lucide-react";
import { CopyButton } from "../ui/command-line.tsx";

interface BreadcrumbProps {
  /** The route and title of the list that the resource belongs to. */
  to: `/c/$id/${"topics" | "groups" | "queues" | "schemas" | "streams" | "brokers"}`;
  list: string;
  name: string;
  /** Adds a button that copies the name. */
  copyLabel?: string;
  testId?: string;
}

/** The title of one resource's page: a link back to its list, and its name. */
export function Breadcrumb({ to, list, name, copyLabel, testId }: BreadcrumbProps) {
  return (
    <span className="flex min-w-0 items-center gap-1">
      <Link from="/c/$id" to={to} className="link font-medium">
        {list}
      </Link>
      <ChevronRight aria-hidden size={16} className="shrink-0 text-ink-3" />
      <span className="truncate" data-testid={testId}>
        {name}
      </span>
      {copyLabel !== undefined && <CopyButton text={name} label={copyLabel} />}
    </span>
  );
}
