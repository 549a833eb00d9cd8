/**
 * The text that a user would read from an element. `textContent` would run two cells together, and `innerText` needs
 * the styles, which unit tests do not load.
 */

const INLINE_TAGS = new Set(["a", "abbr", "b", "code", "del", "em", "ins", "kbd", "mark", "span", "strong", "time"]);
const UNREAD_TAGS = new Set(["wbr", "select", "textarea"]);

/** An element's text, with one line for each block. Closed menus and the options of a select are left out. */
export function linesOf(element: Element): string[] {
  // U+E000 marks the edges of inline elements. Styles put a gap there, except around punctuation.
  const text = rawText(element)
    .replace(/\uE000+(?=[,.:;)])|(?<=[(])\uE000+/g, "")
    .replaceAll("\uE000", " ");
  return text.split("\n").flatMap((line) => line.replace(/\s+/g, " ").trim() || []);
}

export const textOf = (element: Element): string => linesOf(element).join(" ");

function rawText({ childNodes }: Element): string {
  const parts = Array.from(childNodes, (child) => {
    if (!(child instanceof Element)) return child.nodeValue;
    if (UNREAD_TAGS.has(child.localName) || child.getAttribute("role") === "menu") return "";
    const text = rawText(child);
    const gap = INLINE_TAGS.has(child.localName) || !/[^\uE000]/.test(text) ? "\uE000" : "\n";
    return `${gap}${text}${gap}`;
  });
  return parts.join("");
}
