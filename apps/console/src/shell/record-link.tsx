import { Link } from "@tanstack/react-router";
import type { RecordLocation } from "@vitrine/api";
import { recordLabel } from "../features/queues/job-record.tsx";
import { recordRoute } from "./links.tsx";

/** Opens a record on its topic's page. */
export function RecordLink({ record, testId }: { record: RecordLocation; testId: string }) {
  return (
    <Link {...recordRoute(record)} className="link underline wrap-anywhere" data-testid={testId}>
      {recordLabel(record)}
    </Link>
  );
}
