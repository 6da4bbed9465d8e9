// Renders messages that have commands between backticks, as in Markdown.

import type { ComponentChild } from "preact";
import { parseDot } from "../../purge/vector.ts";
import { linkToReceipt } from "../views.ts";

/** A command between backticks, or the path of a page of the manual. */
const CODE = /(`[^`]*`|(?<=[\s(])docs\/(?:guide|reference)\/[\w-]+\.md(?:#[\w-]+)?)/;

/** The text with its commands and the manual's paths as `code` elements. A purge's id links to its receipt. */
export const prose = (text: string): readonly ComponentChild[] =>
  text.split(CODE).map((part, index) => (index % 2 === 1 ? code(part) : part));

/** Renders a command, or a path in the manual. */
function code(part: string): ComponentChild {
  if (part.startsWith("`")) return quoted(part.slice(1, -1));
  return [<code key={part}>{part}</code>, " of your clone or of node_modules/meridian"];
}

function quoted(text: string): ComponentChild {
  const content = parseDot(text) === undefined ? text : <a href={linkToReceipt(text)}>{text}</a>;
  return <code key={text}>{content}</code>;
}

const QUANTITY = /(\d[\d.]* (?:%|m?s\b|(?:[KMGTP]i)?B\b))/;

/** Renders text so that no line breaks between a number and its unit. */
export const withWholeQuantities = (text: string): ComponentChild[] =>
  text.split(QUANTITY).map((part, index) => (index % 2 === 1 ? quantity(part) : part));

const quantity = (text: string): ComponentChild => <span class="quantity">{text}</span>;
