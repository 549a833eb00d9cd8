/**
 * Renders a manual page. Raw HTML is shown as text, except for a picture with two themes and for former anchors, and
 * links lead only to other pages or to http(s) URLs.
 */
import { Marked } from "marked";
import { escapeHtml, inlineCodeHtml } from "./html.ts";

/** A heading and the text up to the next one. */
export interface Section {
  readonly anchor: string;
  readonly depth: number;
  readonly heading: string;
  /** Its paragraphs, list items, table rows and code blocks. */
  readonly passages: readonly string[];
}

export interface RenderedPage {
  readonly html: string;
  readonly sections: readonly Section[];
}

export function renderMarkdown(markdown: string): RenderedPage {
  const used = new Map<string, number>();
  const marked = new Marked({
    gfm: true,
    renderer: {
      html: ({ text }) => themedPicture(text) ?? escapeHtml(text),
      heading({ tokens, depth }) {
        const html = this.parser.parseInline(tokens);
        return `<h${depth} id="${uniqueAnchor(plainText(html), used)}">${html}</h${depth}>\n`;
      },
      codespan: ({ text }) => inlineCodeHtml(text),
      link({ href, tokens }) {
        return `<a href="${escapeHtml(safeLink(href))}">${this.parser.parseInline(tokens)}</a>`;
      },
      image: ({ href, text }) => `<img src="${escapeHtml(safeLink(href))}" alt="${escapeHtml(text)}">`,
    },
  });
  // Code blocks and tables scroll sideways, which a keyboard can do only if they take the focus.
  const html = marked.parse(markdown, { async: false }).replace(/<(pre|table)>/g, '<$1 tabindex="0">');
  const sections = Array.from(
    html.matchAll(/<h(\d) id="([^"]*)">([^]*?)<\/h\1>([^]*?)(?=<h\d id=|$)/g),
    ([, depth, anchor = "", heading = "", body = ""]) => ({
      anchor,
      depth: Number(depth),
      heading: plainText(heading),
      passages: body
        .split(/<\/(?:p|li|tr|pre)>/)
        .map(plainText)
        .filter(Boolean),
    }),
  );
  return { html, sections };
}

/** The markup with which GitHub selects an image by theme. */
const THEMED_PICTURE = new RegExp(
  String.raw`^<picture>\s*<source media="\(prefers-color-scheme: dark\)" srcset="([^"]+)">` +
    String.raw`\s*<img\s+alt="([^"]+)"\s+src="([^"]+)">\s*</picture>\s*$`,
);

/** The stylesheet hides one of the two images. A path prefix is added to `src`, but would not be added to `srcset`. */
function themedPicture(html: string): string | null {
  const match = THEMED_PICTURE.exec(html);
  if (match === null) return null;
  const [, dark = "", alt = "", light = ""] = match;
  const image = (href: string, theme: string) =>
    `<img src="${escapeHtml(safeLink(href))}" alt="${escapeHtml(alt)}" class="${theme}">`;
  return `<p>${image(light, "light")}${image(dark, "dark")}</p>\n`;
}

/** Maps `../a/b.md` to /docs/b. Anything but a page, an image, an anchor or http(s) becomes an empty link. */
function safeLink(href: string): string {
  const file = href.replace(/^(?:\.\.?\/)?(?:[\w-]+\/)?/, "");
  const page = /^([a-z0-9-]+)\.md(#[\w-]*)?$/.exec(file);
  if (page !== null) return `/docs/${page[1]}${page[2] ?? ""}`;
  if (/^[\w-]+\.(?:png|jpg|svg|webp)$/.test(file)) return `/docs/${file}`;
  return /^(?:https?:\/\/|\/(?!\/)|#)/.test(href) ? href : "#";
}

/** GitHub's rule, so that a link works both in the repository and here. */
function uniqueAnchor(heading: string, used: Map<string, number>): string {
  const anchor =
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, "")
      .replaceAll(" ", "-") || "section";
  const count = used.get(anchor) ?? 0;
  used.set(anchor, count + 1);
  return count === 0 ? anchor : `${anchor}-${count}`;
}

const ENTITIES = new Map(Object.entries({ amp: "&", lt: "<", gt: ">", quot: '"' }));

function plainText(html: string): string {
  return html
    .replace(/<[^>]+>/g, "")
    .replace(/&(?:#(\d{1,4})|(\w+));/g, (entity, code?: string, name?: string) =>
      code === undefined ? (ENTITIES.get(name!) ?? entity) : String.fromCharCode(Number(code)),
    )
    .replace(/\s+/g, " ")
    .trim();
}
