// Turns a page into a list of its elements with parse5, which follows the HTML standard as browsers do. So markup in a
// comment, a script or a text area is no element. A page beyond the limits is evaluated by its beginning.

import { defaultTreeAdapter, parse, type DefaultTreeAdapterTypes as Tree } from "parse5";
import { memoizedFor } from "../../config/runtime/memoized.ts";
import { htmlOf, type SeenResponse } from "./response.ts";

/** The maximum number of elements parsed in a page. The parser's time grows with their number times their depth. */
const PAGE_ELEMENTS = 50_000;
const PAGE_DEPTH = 512;
/** How much of a link's or title's text is retained: enough for a label, and not the whole teaser of an article. */
const LABEL_CHARACTERS = 80;

/** An element. Names are in lower case, and character references are decoded. */
export interface PageElement {
  readonly name: string;
  readonly attributes: Readonly<Record<string, string | undefined>>;
  /** For `a` and `title`: the beginning of the text inside, with that of images. */
  label: string;
  /** Whether the element is inside a `template`, so that only a script can show it. */
  readonly isInert: boolean;
  readonly parent: PageElement | undefined;
}

type ParseOptions = { readonly scriptingEnabled: boolean };

/** The elements of a response in their order, with those in `noscript`; none if it is no page. */
export const elementsOf: (response: SeenResponse) => readonly PageElement[] = memoizedFor((response: SeenResponse) =>
  parseElements(response, { scriptingEnabled: false }),
);

/** The elements of a response in their order. With `scriptingEnabled`, the content of `noscript` is only text. */
export function parseElements(response: SeenResponse, options: ParseOptions): PageElement[] {
  const elements: PageElement[] = [];
  const read = (tree: Tree.ParentNode, parent?: PageElement, labelled?: PageElement): void => {
    const isInert = parent !== undefined && (parent.isInert || parent.name === "template");
    for (const node of tree.childNodes) {
      if ("value" in node) extend(labelled, node.value);
      if (!("tagName" in node)) continue;
      const attributes = Object.fromEntries(node.attrs.map(({ name, value }) => [name, value]));
      const element = { name: node.tagName, attributes, label: "", isInert, parent };
      elements.push(element);
      extend(labelled, attributes.alt ?? "");
      if ("content" in node) read(node.content, element);
      else read(node, element, element.name === "a" || (element.name === "title" && !labelled) ? element : labelled);
    }
  };
  const html = htmlOf(response);
  if (html !== "") read(treeOf(html, options));
  return elements;
}

function extend(element: PageElement | undefined, text: string): void {
  if (element !== undefined)
    element.label = `${element.label} ${text}`.replace(/\s+/g, " ").trim().slice(0, LABEL_CHARACTERS);
}

function treeOf(html: string, options: ParseOptions): Tree.Document {
  const document = defaultTreeAdapter.createDocument();
  // Thrown to stop the parser, which offers no other way.
  const enough = new Error("the page is beyond the limits");
  let [count, depth] = [0, 0];
  const treeAdapter: typeof defaultTreeAdapter = {
    ...defaultTreeAdapter,
    createDocument: () => document,
    createElement: (...parts) => {
      if (++count > PAGE_ELEMENTS || depth > PAGE_DEPTH) throw enough;
      return defaultTreeAdapter.createElement(...parts);
    },
    onItemPush: () => void depth++,
    onItemPop: () => void depth--,
  };
  try {
    parse(html, { treeAdapter, ...options });
  } catch (error) {
    if (error !== enough) throw error;
  }
  return document;
}
