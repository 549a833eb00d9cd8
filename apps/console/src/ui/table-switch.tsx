import { Table2 } from "lucide-react";
import { useViewState } from "../url/use-search.ts";
import { Button } from "./button.tsx";

/**
 * Toggles `as=table`, which replaces a drawing with a table for keyboards and screen readers. With `isCompact`, a phone
 * shows only its icon.
 */
export function TableSwitch({ testId, isCompact = false }: { testId: string; isCompact?: boolean }) {
  const [search, change] = useViewState();
  const asTable = search["as"] === "table";
  return (
    <Button
      icon={<Table2 aria-hidden size={14} />}
      aria-pressed={asTable}
      onClick={() => change({ as: asTable ? undefined : "table" })}
      className="ml-auto aria-pressed:bg-selected"
      data-testid={testId}
    >
      <span className={isCompact ? "max-sm:sr-only" : undefined}>Table view</span>
    </Button>
  );
}
