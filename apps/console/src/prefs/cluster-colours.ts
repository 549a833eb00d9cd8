import type { ClusterColour } from "@vitrine/core";

/** Each colour as a theme token for pages, and as a fixed shade for the favicon. */
export const colourShades: Readonly<Record<ClusterColour, { readonly token: string; readonly icon: string }>> = {
  blue: { token: "var(--g-blue)", icon: "#0b5c8f" },
  green: { token: "var(--g-green)", icon: "#00694d" },
  orange: { token: "var(--g-orange)", icon: "#9a6200" },
  red: { token: "var(--g-red)", icon: "#b3261e" },
  purple: { token: "var(--g-purple)", icon: "#8a3a68" },
  grey: { token: "var(--g-muted)", icon: "#46505c" },
};
