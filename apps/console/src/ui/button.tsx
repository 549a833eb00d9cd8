import { Plus } from "lucide-react";
import { type ButtonHTMLAttributes, type MouseEvent, type ReactNode, useId, useLayoutEffect } from "react";
import { type Requirement } from "../access/permission.ts";
import { useDenial } from "../access/use-access.ts";
import { useReadOnlyReason } from "../clusters/read-only.tsx";
import { useQuorumReason } from "../live/outage.ts";
import { useHistoricalReason } from "../live/point-in-time.ts";
import { classNames } from "./class-names.ts";
import { Hint } from "./hint.tsx";

type Tone = "default" | "primary" | "danger" | "ghost";

const tones: Record<Tone, string> = {
  default: "border-line-strong bg-surface text-ink hover:bg-hover",
  primary: "border-transparent bg-accent text-accent-ink hover:brightness-110",
  danger: "border-transparent bg-bad text-surface hover:brightness-110",
  ghost: "border-transparent bg-transparent text-ink-2 hover:bg-hover hover:text-ink",
};

/** What can disable a button or a menu item. */
export interface Guard {
  /** Why it cannot be used now. It stays reachable by keyboard so that the reason can be read. */
  disabledReason?: string | null | undefined;
  /** It changes the cluster or opens a dialog that does. Disabled in historical views and read-only mode. */
  mutates?: boolean | undefined;
  /** It changes metadata, or an internal topic that takes no writes once a majority is down. */
  needsQuorum?: boolean | undefined;
  /** The permissions that the action needs. Without them, it is disabled and names the missing one. */
  requires?: Requirement | undefined;
}

export interface ButtonProps extends Guard, Omit<ButtonHTMLAttributes<HTMLButtonElement>, "disabled"> {
  tone?: Tone;
  size?: "small" | "normal";
  icon?: ReactNode;
  "data-testid"?: string | undefined;
}

/** Why an action is disabled, or null if it is available. */
export function useDisabledReason({
  disabledReason,
  mutates = false,
  needsQuorum = false,
  requires,
}: Guard): string | null {
  const historicalReason = useHistoricalReason();
  const readOnlyReason = useReadOnlyReason();
  const quorumReason = useQuorumReason();
  const denial = useDenial(requires);
  const reason =
    (mutates ? (readOnlyReason ?? historicalReason) : null) ??
    denial ??
    (needsQuorum ? quorumReason : null) ??
    disabledReason ??
    "";
  return reason === "" ? null : reason;
}

function shape(size: "small" | "normal", iconOnly: boolean): string {
  if (iconOnly) return size === "small" ? "size-6" : "size-8";
  return size === "small" ? "h-6 px-2 text-xs" : "h-8 px-3 text-sm";
}

/** A button that is at least 24 px high. When it is disabled, a tooltip shows the reason. */
export function Button({
  tone = "default",
  size = "normal",
  icon,
  disabledReason: ownReason,
  mutates,
  needsQuorum,
  requires,
  children,
  className,
  onClick,
  ...rest
}: ButtonProps) {
  const disabledReason = useDisabledReason({ disabledReason: ownReason, mutates, needsQuorum, requires });
  const disabled = disabledReason !== null;
  // Adding or removing the tooltip replaces the element, which must not cost a keyboard user the focus.
  const id = useId();
  const selector = `[data-button="${id}"]`;
  const hadFocus = document.activeElement?.matches(`${selector}:focus-visible`) === true;
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement === document.body) document.querySelector<HTMLElement>(selector)?.focus();
  });
  const button = (
    <button
      type="button"
      {...rest}
      data-button={id}
      aria-disabled={disabled || undefined}
      aria-description={disabled ? disabledReason : undefined}
      onClick={(event: MouseEvent<HTMLButtonElement>) => {
        if (disabled) event.preventDefault();
        else onClick?.(event);
      }}
      className={classNames(
        "inline-flex items-center justify-center gap-1.5 rounded-md border font-medium whitespace-nowrap transition-colors [&>svg]:shrink-0",
        shape(size, children === undefined),
        disabled ? "cursor-not-allowed border-line bg-raised text-ink-3" : tones[tone],
        className,
      )}
    >
      {icon}
      {children}
    </button>
  );
  return disabled ? <Hint text={disabledReason}>{button}</Hint> : button;
}

/** A small button that changes the resource beside it. */
export function ActionButton(props: ButtonProps) {
  return <Button mutates size="small" {...props} />;
}

/** The main button of a list, which adds an item to it. */
export function CreateButton(props: ButtonProps) {
  return <Button mutates tone="primary" icon={<Plus aria-hidden size={15} />} {...props} />;
}
