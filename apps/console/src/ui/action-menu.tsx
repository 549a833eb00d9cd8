import { Ellipsis, type LucideIcon } from "lucide-react";
import { DropdownMenu } from "radix-ui";
import { createContext, type ReactNode, use, useId, useRef } from "react";
import { Button, type ButtonProps, type Guard, useDisabledReason } from "./button.tsx";
import { classNames } from "./class-names.ts";

/** Runs an item's action once the menu has closed. */
const AfterClose = createContext<(action: () => void) => void>((action) => action());

interface ActionMenuProps extends Pick<ButtonProps, "tone" | "size" | "tabIndex"> {
  /** The button's accessible name, such as "More actions for broker 2". */
  label: string;
  testId: string;
  /** `MenuItem`s and `MenuSeparator`s. */
  children: ReactNode;
}

/** The actions that are too rare or too destructive for a button of their own. */
export function ActionMenu({ label, testId, size = "small", children, ...look }: ActionMenuProps) {
  return (
    <DropdownMenu.Root modal={false}>
      <DropdownMenu.Trigger asChild>
        <Button
          {...look}
          size={size}
          aria-label={label}
          icon={<Ellipsis aria-hidden size={15} />}
          data-testid={testId}
        />
      </DropdownMenu.Trigger>
      <MenuContent align="end">{children}</MenuContent>
    </DropdownMenu.Root>
  );
}

/**
 * The list of a `DropdownMenu.Root`. Most items open a dialog, which later returns the focus to the element that had
 * it. The item will be gone by then, so its action waits until the menu has given the focus back to its button.
 */
export function MenuContent({ align, children }: { align: "start" | "end"; children: ReactNode }) {
  const chosen = useRef<(() => void) | null>(null);
  return (
    <DropdownMenu.Portal>
      <DropdownMenu.Content
        align={align}
        sideOffset={4}
        collisionPadding={8}
        onCloseAutoFocus={() => {
          // The menu moves the focus after this handler.
          if (chosen.current !== null) queueMicrotask(chosen.current);
          chosen.current = null;
        }}
        // React passes events from a portal to its parents, such as a table that opens the row that was clicked.
        onClick={(event) => event.stopPropagation()}
        onKeyDown={(event) => event.stopPropagation()}
        className="z-40 max-h-(--radix-dropdown-menu-content-available-height) max-w-72 min-w-48 overflow-y-auto rounded-lg border border-line bg-surface p-1 shadow-[var(--shadow-lg)]"
      >
        <AfterClose value={(action) => (chosen.current = action)}>{children}</AfterClose>
      </DropdownMenu.Content>
    </DropdownMenu.Portal>
  );
}

interface MenuItemProps extends Guard {
  icon: LucideIcon;
  /** What the action does, if its name does not say. */
  description?: string | undefined;
  isDestructive?: boolean;
  onSelect: () => void;
  testId: string;
  children: ReactNode;
}

/** Like a button, a disabled item stays reachable by keyboard. It shows the reason in place of its description. */
export function MenuItem({
  icon: Icon,
  description,
  isDestructive,
  onSelect,
  testId,
  children,
  ...guard
}: MenuItemProps) {
  const afterClose = use(AfterClose);
  const disabledReason = useDisabledReason(guard);
  const note = disabledReason ?? description;
  const id = useId();
  return (
    <DropdownMenu.Item
      aria-disabled={disabledReason !== null || undefined}
      aria-labelledby={id}
      aria-description={note}
      onSelect={(event) => (disabledReason === null ? afterClose(onSelect) : event.preventDefault())}
      data-testid={testId}
      className={classNames(
        "flex gap-2 rounded-md px-2 py-1.5 outline-none data-highlighted:bg-hover",
        disabledReason !== null ? "cursor-not-allowed text-ink-3" : "cursor-pointer",
        disabledReason === null && isDestructive && "text-bad",
      )}
    >
      <Icon aria-hidden size={14} className="mt-[3px] shrink-0 opacity-80" />
      <span className="min-w-0">
        <span id={id} className="block font-medium">
          {children}
        </span>
        {note !== undefined && <span className="block text-xs wrap-anywhere text-ink-3">{note}</span>}
      </span>
    </DropdownMenu.Item>
  );
}

export function MenuSeparator() {
  return <DropdownMenu.Separator className="-mx-1 my-1 h-px bg-line" />;
}
