import { Search } from "lucide-react";
import type { ReactNode } from "react";
import { ownValue } from "@vitrine/core";
import { useViewState } from "../url/use-search.ts";
import { Button } from "./button.tsx";
import { Checkbox, Select } from "./field.tsx";

/** The filters of a list. It offers to remove the query parameters in `clears` while one of them is set. */
export function FilterBar({ children, clears = [] }: { children: ReactNode; clears?: readonly string[] }) {
  const [search, change] = useViewState();
  return (
    <div className="flex flex-wrap items-center gap-3" role="search">
      {children}
      {clears.some((param) => Object.hasOwn(search, param)) && (
        <Button tone="ghost" onClick={() => change(Object.fromEntries(clears.map((param) => [param, undefined])))}>
          Clear
        </Button>
      )}
    </div>
  );
}

interface FilterProps {
  label: string;
  /** The query parameter that holds its value. */
  param: string;
  testId: string;
}

/** The page's search field, which the `/` shortcut focuses. */
interface SearchProps extends FilterProps {
  placeholder?: string;
  /** The parameter of a filter that a new search turns off. */
  replaces?: string;
}

export function FilterSearch({ label, placeholder = label, param, replaces, testId }: SearchProps) {
  const [search, change] = useViewState();
  const replaced = replaces === undefined || ownValue(search, param) !== undefined ? {} : { [replaces]: undefined };
  return (
    <div className="relative min-w-40 flex-1 sm:max-w-72">
      <Search aria-hidden size={14} className="absolute top-2.5 left-2.5 text-ink-3" />
      <input
        data-page-search
        type="search"
        aria-label={label}
        placeholder={placeholder}
        value={ownValue(search, param) ?? ""}
        onChange={(event) => change({ ...replaced, [param]: event.target.value })}
        className="field w-full pl-8"
        data-testid={testId}
      />
    </div>
  );
}

/** The empty string selects all options. */
export function FilterSelect({
  label,
  all,
  options,
  param,
  testId,
}: FilterProps & { all: string; options: readonly (readonly [value: string, text: string])[] }) {
  const [search, change] = useViewState();
  return (
    <Select
      aria-label={label}
      value={ownValue(search, param) ?? ""}
      onValue={(value) => change({ [param]: value })}
      data-testid={testId}
      emptyLabel={all}
      options={options}
    />
  );
}

export function FilterSwitch({ param, ...checkbox }: FilterProps) {
  const [search, change] = useViewState();
  return (
    <Checkbox
      {...checkbox}
      value={ownValue(search, param) === "1"}
      onChange={(on) => change({ [param]: on ? "1" : "" })}
    />
  );
}
