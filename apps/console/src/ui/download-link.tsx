import { Download } from "lucide-react";
import type { ReactNode } from "react";
import { root } from "../url/root.ts";

/** A link that downloads a response directly to disk, so its size does not affect the page. */
export function DownloadLink({ path, testId, children }: { path: string; testId: string; children: ReactNode }) {
  return (
    <a
      href={`${root}/v1${path}${path.includes("?") ? "&" : "?"}faults=off`}
      download
      className="inline-flex h-6 items-center gap-1.5 rounded-md border border-line-strong px-2 text-xs font-medium hover:bg-hover"
      data-testid={testId}
    >
      <Download aria-hidden size={13} />
      {children}
    </a>
  );
}
