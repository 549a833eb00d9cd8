import { Check, Copy, X } from "lucide-react";
import { useState } from "react";
import { Button } from "./button.tsx";

/** A command that does the same thing outside the console, with a button that copies it. */
export function CommandLine({
  command,
  label = "Equivalent command",
  testId = "curl",
}: {
  command: string;
  label?: string;
  testId?: string;
}) {
  return (
    <figure className="m-0 min-w-0">
      <figcaption className="mb-1 text-xs font-medium text-ink-3">{label}</figcaption>
      <div className="flex min-w-0 items-start gap-2 rounded-md border border-line bg-ground py-1 pr-1 pl-3">
        <pre
          data-testid={testId}
          tabIndex={0}
          className="min-w-0 flex-1 overflow-x-auto py-1 text-xs leading-5 whitespace-pre-wrap break-words text-ink"
        >
          {command}
        </pre>
        <CopyButton text={command} />
      </div>
    </figure>
  );
}

/** Copies text, fetching it first if necessary, and briefly shows whether that succeeded. */
export function CopyButton({
  text,
  label = "Copy",
  isLabelShown = false,
  testId,
}: {
  text: string | (() => Promise<string>);
  label?: string;
  isLabelShown?: boolean;
  testId?: string;
}) {
  const [outcome, setOutcome] = useState<"copied" | "failed" | null>(null);
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(typeof text === "string" ? text : await text());
      setOutcome("copied");
    } catch {
      setOutcome("failed");
    }
    setTimeout(() => setOutcome(null), 1_500);
  };
  const Icon = outcome === null ? Copy : outcome === "copied" ? Check : X;
  const description = outcome === null ? label : outcome === "copied" ? "Copied" : "Copy failed";
  return isLabelShown ? (
    <Button size="small" icon={<Icon aria-hidden size={13} />} onClick={() => void copy()} data-testid={testId}>
      {description}
    </Button>
  ) : (
    <Button
      tone="ghost"
      size="small"
      aria-label={description}
      icon={<Icon aria-hidden size={14} />}
      onClick={() => void copy()}
      data-testid={testId}
    />
  );
}
