/** Reads the console as text. */
import { expect, type Page } from "@playwright/test";
import type { Console } from "../../fixtures/browser/browser-cluster.ts";
import { type Claim, discrepancies } from "./claims.ts";

/** Plots are drawings, and events are not the current state. Other tests check them. */
const UNREAD = "svg, [data-testid=chart-summary], section:has(> header a[href$='/events'])";

/** The text of the rendered elements, joined by spaces. */
export function readText(page: Page, selector = "main"): Promise<string> {
  return page.locator(selector).evaluate((root, unread) => {
    const read = (node: typeof root): string => {
      if (node.nodeType === node.TEXT_NODE) return node.textContent;
      if (node.nodeType !== node.ELEMENT_NODE || node.matches(unread)) return "";
      if (node.ownerDocument.defaultView!.getComputedStyle(node).display === "none") return "";
      return ` ${Array.from(node.childNodes, (child) => read(child as typeof root)).join("")} `;
    };
    return read(root).replaceAll(/\s+/g, " ").trim();
  }, UNREAD);
}

/** Goes to a page without a reload, so that whatever the console has accumulated stays in place. */
export async function goTo({ page, root }: Console, path: string): Promise<void> {
  await page.evaluate(`history.pushState({}, "", ${JSON.stringify(root + path)})`);
}

export const POLL_INTERVALS_MS = [150, 150, 300, 500];

/** Waits until one reading of a text agrees with all claims. */
export async function expectTrue(
  what: string,
  read: () => Promise<string>,
  claims: () => readonly Claim[],
): Promise<void> {
  const compare = async () => discrepancies(await read(), claims());
  await expect.poll(compare, { message: what, intervals: POLL_INTERVALS_MS }).toEqual([]);
}
