import { Table2 } from "lucide-react";
import { useViewState } from "../url/use-search.ts";
import { Button } from "./button.tsx";

/** Toggles `as=table`, which replaces a drawing with a table for keyboards and screen readers. */
export function TableSwitch({ testId }: { testId: string }) {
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
      Table view
    </Button>
  );
}
