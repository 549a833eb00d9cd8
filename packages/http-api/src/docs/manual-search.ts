/** Full-text search over the manual's sections. It runs on the server, because the pages have no scripts. */
import MiniSearch from "minisearch";
import { escapeHtml } from "./html.ts";
import type { Section } from "./markdown.ts";

const RESULTS_MAX = 20;
const EXCERPT_CHARS = 240;
const EXCERPT_LEAD_CHARS = 60;
/** A word, or a name such as `min.insync.replicas` or `KAFKA_LISTENERS`. */
const NAME = /[\p{L}\p{N}]+(?:[._-][\p{L}\p{N}]+)*/gu;
const WORD = /[\p{L}\p{N}]+/gu;

export interface SearchedPage {
  readonly name: string;
  readonly title: string;
  readonly sections: readonly Section[];
}

interface Entry extends Section {
  readonly id: number;
  readonly page: string;
  readonly title: string;
}

/** A name is indexed whole and by its words, so that an exact setting name ranks first. */
function tokenize(text: string): string[] {
  return (text.match(NAME) ?? []).flatMap((name) => (/[._-]/.test(name) ? [name, ...name.split(/[._-]/)] : [name]));
}

export class ManualSearch {
  readonly #entries: readonly Entry[];
  readonly #index = new MiniSearch<Entry>({ fields: ["title", "heading", "text"], tokenize });

  constructor(pages: readonly SearchedPage[]) {
    this.#entries = pages
      .flatMap(({ name, title, sections }) => sections.map((section) => ({ ...section, page: name, title })))
      .map((entry, id) => ({ ...entry, id }));
    this.#index.addAll(this.#entries);
  }

  resultsHtml(query: string): string {
    const options = { boost: { heading: 4, title: 2 }, prefix: (term: string) => term.length > 2 };
    const exact = this.#index.search(query, { ...options, combineWith: "AND" });
    const found = exact.length > 0 ? exact : this.#index.search(query, { ...options, fuzzy: 0.2 });
    const quoted = `“${escapeHtml(query)}”`;
    if (found.length === 0) return `<p>No results for ${quoted}.</p>`;
    const items = found.slice(0, RESULTS_MAX).map(({ id, terms }) => {
      const { page, title, anchor, depth, heading, text } = this.#entries[id as number]!;
      const [href, label] = depth === 1 ? [page, title] : [`${page}#${anchor}`, `${title} › ${heading}`];
      return `<li><a href="/docs/${href}">${escapeHtml(label)}</a><p class="soft">${excerptHtml(text, terms)}</p></li>`;
    });
    const lead = exact.length > 0 ? `Results for ${quoted}` : `No exact match for ${quoted}. Closest results`;
    return `<p>${lead}:</p><ol class="results">${items.join("")}</ol>`;
  }
}

/** The text around the longest matched term, with the matched words marked. */
function excerptHtml(text: string, terms: readonly string[]): string {
  const lower = text.toLowerCase();
  const positions = terms.toSorted((a, b) => b.length - a.length).map((term) => lower.indexOf(term));
  const at = positions.find((position) => position >= 0) ?? 0;
  const from = at <= EXCERPT_LEAD_CHARS ? 0 : text.lastIndexOf(" ", at - EXCERPT_LEAD_CHARS) + 1;
  const to = text.indexOf(" ", from + EXCERPT_CHARS);
  const excerpt = text.slice(from, to === -1 ? undefined : to);
  let html = "";
  let copied = 0;
  for (const { 0: word, index } of excerpt.matchAll(WORD)) {
    if (!terms.includes(word.toLowerCase())) continue;
    html += `${escapeHtml(excerpt.slice(copied, index))}<mark>${word}</mark>`;
    copied = index + word.length;
  }
  return `${from > 0 ? "… " : ""}${html}${escapeHtml(excerpt.slice(copied))}${to === -1 ? "" : " …"}`;
}
