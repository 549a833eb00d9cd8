/**
 * The part of the DOM that React's renderer and the console's effects need, and the text that a user would read from
 * it. It has no layout, styles, selectors or focus: the browser tests in `e2e/tests/console` cover those.
 */

/** Wide enough for every column of every table. */
const WIDTH_PX = 2_400;
const HEIGHT_PX = 900;
const INLINE_TAGS = new Set(["a", "abbr", "b", "code", "del", "em", "ins", "kbd", "mark", "span", "strong", "time"]);

type Child = TestElement | TestText;

class TestText {
  readonly nodeType = 3;
  parentNode: TestElement | null = null;
  nodeValue: string;

  constructor(text: string) {
    this.nodeValue = text;
  }
}

export class TestElement extends EventTarget {
  readonly nodeType = 1;
  readonly tagName: string;
  readonly ownerDocument: TestDocument;
  readonly attributes = new Map<string, string>();
  readonly dataset = {};
  readonly style: Record<string, unknown> = { setProperty() {} };
  readonly clientWidth = WIDTH_PX;
  readonly offsetWidth = WIDTH_PX;
  readonly clientHeight = HEIGHT_PX;
  readonly offsetHeight = HEIGHT_PX;
  /** React selects an option through this list. Tests read a control's value from its props. */
  readonly options = [];
  scrollTop = 0;
  scrollLeft = 0;
  parentNode: TestElement | null = null;
  childNodes: Child[] = [];

  constructor(tagName: string, ownerDocument: TestDocument) {
    super();
    this.tagName = tagName;
    this.ownerDocument = ownerDocument;
  }

  get parentElement(): TestElement | null {
    return this.parentNode;
  }

  get children(): TestElement[] {
    return this.childNodes.filter((child) => child instanceof TestElement);
  }

  set textContent(text: string) {
    this.childNodes = [];
    if (text !== "") this.appendChild(new TestText(text));
  }

  /** What React last rendered this element with, including its event handlers. */
  get props(): Readonly<Record<string, unknown>> {
    return Object.entries(this).find(([key]) => key.startsWith("__reactProps$"))?.[1] ?? {};
  }

  appendChild(child: Child): Child {
    return this.insertBefore(child, null);
  }

  insertBefore(child: Child, next: Child | null): Child {
    child.parentNode?.removeChild(child);
    this.childNodes.splice(next === null ? this.childNodes.length : this.childNodes.indexOf(next), 0, child);
    child.parentNode = this;
    return child;
  }

  removeChild(child: Child): void {
    this.childNodes = this.childNodes.filter((other) => other !== child);
    child.parentNode = null;
  }

  getAttribute(name: string): string | null {
    return this.attributes.get(name) ?? null;
  }

  setAttribute(name: string, value: unknown): void {
    this.attributes.set(name, String(value));
  }

  removeAttribute(name: string): void {
    this.attributes.delete(name);
  }

  getBoundingClientRect() {
    return { left: 0, top: 0, right: WIDTH_PX, bottom: HEIGHT_PX, width: WIDTH_PX, height: HEIGHT_PX };
  }

  readonly querySelector = () => null;
  readonly querySelectorAll = () => [];
  readonly closest = () => null;
  readonly getContext = () => null;
  focus(): void {}
  scrollTo(): void {}
  scrollIntoView(): void {}

  /** The descendants that pass the test, in document order. */
  all(passes: (element: TestElement) => boolean): TestElement[] {
    return this.childNodes.flatMap((child) =>
      child instanceof TestElement ? [...(passes(child) ? [child] : []), ...child.all(passes)] : [],
    );
  }

  /** This element and its ancestors. */
  path(): TestElement[] {
    return [this, ...(this.parentNode?.path() ?? [])];
  }
}

export class TestDocument extends EventTarget {
  readonly nodeType = 9;
  readonly body: TestElement = new TestElement("body", this);
  readonly documentElement: TestElement = new TestElement("html", this);
  readonly activeElement = null;
  readonly defaultView = globalThis;
  hidden = false;
  title = "";

  readonly createElement = (tag: string): TestElement => new TestElement(tag, this);
  readonly createElementNS = (_namespace: string, tag: string): TestElement => new TestElement(tag, this);
  readonly createTextNode = (text: string): Child => new TestText(text);
  readonly createRange = () => ({});
  readonly querySelector = () => null;
  readonly getElementById = () => null;
}

/** An element's text, with one line for each block. Closed menus and the options of a select are left out. */
export function linesOf(element: TestElement): string[] {
  // U+E000 marks the edges of inline elements. Styles put a gap there, except around punctuation.
  const text = rawText(element)
    .replace(/\uE000+(?=[,.:;)])|(?<=[(])\uE000+/g, "")
    .replaceAll("\uE000", " ");
  return text.split("\n").flatMap((line) => line.replace(/\s+/g, " ").trim() || []);
}

export const textOf = (element: TestElement): string => linesOf(element).join(" ");

function rawText({ childNodes }: TestElement): string {
  const parts = childNodes.map((child) => {
    if (child instanceof TestText) return child.nodeValue;
    if (["wbr", "select", "textarea"].includes(child.tagName) || child.getAttribute("role") === "menu") return "";
    const text = rawText(child);
    const gap = INLINE_TAGS.has(child.tagName) || !/[^\uE000]/.test(text) ? "\uE000" : "\n";
    return `${gap}${text}${gap}`;
  });
  return parts.join("");
}
