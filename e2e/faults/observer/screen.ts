/** Reads the console as text. */
import { expect, type Page } from "@playwright/test";
import type { Console } from "../../fixtures/browser/browser-cluster.ts";
import { type Claim, discrepancies } from "./claims.ts";

/** Plots are drawings, and events are not the current state. Other tests check them. */
const UNREAD = "svg, [data-testid=chart-summary], section:has(> header a[href$='/events'])";

/** An element with a test id, or a table row. */
export interface Shown {
  readonly id: string;
  readonly text: string;
  /** Of a row: the text of each cell, by its column's header. */
  readonly cells: Readonly<Record<string, string>>;
}

export interface Reading {
  /** The text of the rendered elements, joined by spaces. */
  readonly text: string;
  readonly elements: readonly Shown[];
}

/**
 * Reads in one evaluation, so everything is from one frame. With `changeWaitMs`, it first waits at most that long for
 * the page to change, and so sees nearly every frame without reading one twice.
 */
export function readPage(page: Page, selector: string, changeWaitMs = 0): Promise<Reading> {
  // A locator would take several round trips, in which frames pass unread.
  return page.evaluate(
    async ([rootSelector, unread, waitMs]) => {
      const root = Reflect.get(globalThis, "document").querySelector(rootSelector);
      if (root === null) return { text: "", elements: [] };
      type Element = typeof root;
      const view = root.ownerDocument.defaultView!;
      if (waitMs > 0) {
        const { promise, resolve } = Promise.withResolvers<unknown>();
        const changes = new view.MutationObserver(resolve);
        changes.observe(root, { subtree: true, childList: true, characterData: true });
        view.setTimeout(resolve, waitMs);
        await promise;
        changes.disconnect();
        await new Promise((painted) => view.requestAnimationFrame(painted));
      }
      const texts = new Map<Element, string>();
      const read = (node: Element): string => {
        if (node.nodeType === node.TEXT_NODE) return node.textContent;
        if (node.nodeType !== node.ELEMENT_NODE || node.matches(unread)) return "";
        if (view.getComputedStyle(node).display === "none") return "";
        const text = ` ${Array.from(node.childNodes, (child) => read(child as Element)).join("")} `;
        if (node === root || node.matches("[data-testid], [role]"))
          texts.set(node, text.replaceAll(/\s+/g, " ").trim());
        return text;
      };
      read(root);
      const textsIn = (parent: Element, role: string) =>
        Array.from(parent?.querySelectorAll(`[role=${role}]`) ?? [], (child) => texts.get(child as Element) ?? "");
      const cellsOf = (row: Element) => {
        const headers = textsIn(row.closest("[role=table]") as Element, "columnheader");
        return Object.fromEntries(textsIn(row, "cell").map((text, at) => [headers[at] ?? "", text]));
      };
      const elements = [...texts].flatMap(([node, text]) => {
        const id = node.getAttribute("data-testid");
        return id === null ? [] : { id, text, cells: node.matches("[role=row]") ? cellsOf(node) : {} };
      });
      return { text: texts.get(root) ?? "", elements };
    },
    [selector, UNREAD, changeWaitMs] as const,
  );
}

export async function readText(page: Page, selector = "main"): Promise<string> {
  return (await readPage(page, selector)).text;
}

/** Goes to a page without a reload, so that whatever the console has accumulated stays in place. */
export async function goTo({ page, root }: Pick<Console, "page" | "root">, path: string): Promise<void> {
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
