import { ChevronLeft, ChevronRight } from "lucide-react";
import { useState } from "react";
import { formatInteger } from "../../format/numbers.ts";
import { Button } from "../../ui/button.tsx";

interface Props {
  first: number;
  shown: number;
  partitions: number;
  onFirst: (first: number) => void;
}

/** Selects which partitions are drawn. */
export function PartitionPager({ first, shown, partitions, onFirst }: Props) {
  const [draft, setDraft] = useState<string | null>(null);
  const apply = () => {
    if (draft !== null && draft !== "") onFirst(Number(draft));
    setDraft(null);
  };
  return (
    <>
      <label className="flex items-center gap-1.5">
        Partitions
        <input
          type="number"
          min={0}
          max={partitions - 1}
          value={draft ?? first}
          onChange={({ target }) => setDraft(target.value)}
          aria-label="Partitions, starting at"
          onKeyDown={({ key }) => key === "Enter" && apply()}
          onBlur={apply}
          className="field h-6 w-16 px-1.5 text-xs num"
          data-testid="log-first"
        />
      </label>
      <span className="num">
        to {formatInteger(first + shown - 1)} of {formatInteger(partitions)}
      </span>
      <Button
        size="small"
        icon={<ChevronLeft aria-hidden size={14} />}
        aria-label="Previous partitions"
        disabledReason={first === 0 ? "These are the first partitions." : null}
        onClick={() => onFirst(first - shown)}
      />
      <Button
        size="small"
        icon={<ChevronRight aria-hidden size={14} />}
        aria-label="Next partitions"
        disabledReason={first + shown >= partitions ? "These are the last partitions." : null}
        onClick={() => onFirst(first + shown)}
      />
    </>
  );
}
