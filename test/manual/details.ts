// Finds the values that `edge/` can give to `detail` in `Cache-Status`. It begins at each `detail` of an outcome, and
// follows conditions, constants, parameters and results of functions back to string literals. Functions are matched by
// name. It cannot follow a member such as `result.reason`, so it reports the member's name instead.

import { type Node, parseSync } from "oxc-parser";
import { resolveImport, type SourceFile, withoutComments } from "../tidy/source-tree.ts";

/** A node of the syntax tree, with its file and its parent. */
interface Place {
  readonly node: Node;
  readonly path: string;
  readonly parent?: Place;
}

const OUTCOMES = ["hit", "stale", "forwarded", "failed"];
const FUNCTIONS = ["FunctionDeclaration", "FunctionExpression", "ArrowFunctionExpression"];

const isNode = (value: unknown): value is Node => typeof value === "object" && value !== null && "type" in value;

const isFunction = (node: Node): boolean => FUNCTIONS.includes(node.type);

/** The name that a node declares or uses. Of `a.b`, it is `b`. */
function nameOf(node: Node | null | undefined): string | undefined {
  if (node == null) return undefined;
  if ("name" in node && typeof node.name === "string") return node.name;
  if (node.type === "MemberExpression") return node.computed ? undefined : nameOf(node.property);
  if (node.type === "AssignmentPattern") return nameOf(node.left);
  if ("key" in node) return nameOf(node.key);
  return "id" in node ? nameOf(node.id) : undefined;
}

const functionName = ({ node, parent }: Place): string | undefined => nameOf(node) ?? nameOf(parent?.node);

function around(place: Place): Place[] {
  return place.parent === undefined ? [] : [place.parent, ...around(place.parent)];
}

/** The value of an object literal's property. */
export function propertyOf(object: Node, name: string): Node | undefined {
  if (object.type !== "ObjectExpression") return undefined;
  const property = object.properties.find((one) => one.type === "Property" && nameOf(one) === name);
  return property?.type === "Property" ? property.value : undefined;
}

/** The `kind` of an object literal, if that is a literal. */
export function kindOf(object: Node): string | undefined {
  const kind = propertyOf(object, "kind");
  return kind?.type === "Literal" ? String(kind.value) : undefined;
}

/** Searches some files for the strings that an expression can have as its value. */
export class Tracer {
  /** The strings found. `STATUS` stands for the variable part of a template. */
  readonly words = new Set<string>();
  /** The expressions that were not followed: `.name` for a member, `name()` for a call, otherwise a description. */
  readonly open = new Set<string>();
  readonly #places = new Map<Node, Place>();
  readonly #byType = new Map<string, Place[]>();
  readonly #followed = new Set<Node>();
  readonly #files: readonly SourceFile[];

  constructor(files: readonly SourceFile[]) {
    this.#files = files;
    for (const { path, text } of files) this.#index({ node: parseSync(path, text).program, path });
  }

  /** Follows each outcome's `detail`, and each `;detail=word` in a string. An error's `detail` is a sentence instead. */
  details(): this {
    this.property("detail", (object, path) => {
      const kind = kindOf(object);
      const isError = propertyOf(object, "code") !== undefined || /^edge\/tools\/(?:prefetch|refiller)/.test(path);
      return !isError && (kind === undefined || OUTCOMES.includes(kind));
    });
    for (const { text } of this.#files)
      for (const [, word = ""] of withoutComments(text).matchAll(/;detail=([\w-]+)/g)) this.words.add(word);
    return this;
  }

  /** Follows this property of all object literals that pass the test. */
  property(name: string, test: (object: Node, path: string) => boolean = () => true): void {
    for (const { node, path } of this.#all("ObjectExpression"))
      if (test(node, path)) this.#follow(propertyOf(node, name));
  }

  /** Adds the string literals of a type, or only those of its members with this name. */
  type(name: string, member?: string): void {
    const literals = this.#all("TSLiteralType").filter((place) => {
      const names = around(place).map(({ node }) => nameOf(node));
      return names.includes(name) && (member === undefined || names.includes(member));
    });
    if (literals.length === 0) this.open.add(`the type ${name}`);
    for (const { node } of literals) if (node.type === "TSLiteralType") this.#follow(node.literal);
  }

  #index(place: Place): void {
    this.#places.set(place.node, place);
    this.#all(place.node.type).push(place);
    const visit = (value: unknown): void => {
      if (Array.isArray(value)) value.forEach(visit);
      else if (isNode(value)) this.#index({ node: value, path: place.path, parent: place });
    };
    Object.values(place.node).forEach(visit);
  }

  #all(type: string): Place[] {
    const places = this.#byType.get(type) ?? [];
    this.#byType.set(type, places);
    return places;
  }

  #follow(node: Node | null | undefined): void {
    const place = node == null ? undefined : this.#places.get(node);
    if (place === undefined || this.#followed.has(place.node)) return;
    this.#followed.add(place.node);
    for (const source of this.#sourcesOf(place)) this.#follow(source);
  }

  /** The expressions from which this one gets its value. */
  #sourcesOf(place: Place): readonly (Node | null | undefined)[] {
    const { node, path } = place;
    switch (node.type) {
      case "Literal":
        if (typeof node.value === "string") this.words.add(node.value);
        return [];
      case "TemplateLiteral":
        this.words.add(node.quasis.map(({ value }) => value.raw).join("STATUS"));
        return [];
      case "ConditionalExpression":
        return [node.consequent, node.alternate];
      case "LogicalExpression":
        return node.operator === "&&" ? [node.right] : [node.left, node.right];
      case "ParenthesizedExpression":
      case "ChainExpression":
      case "TSAsExpression":
        return [node.expression];
      case "AwaitExpression":
        return [node.argument];
      case "Identifier":
        return node.name === "undefined" ? [] : this.#valuesOf(node.name, place);
      case "CallExpression":
        return this.#resultsOf(place, nameOf(node.callee));
      case "MemberExpression":
        return node.computed ? this.#entriesOf(node.object, path) : this.#unfollowed(`.${nameOf(node)}`);
      default:
        return this.#unfollowed(`${path}: ${node.type}`);
    }
  }

  #unfollowed(what: string): [] {
    this.open.add(what);
    return [];
  }

  /** The initial values of the variables with this name, in this file or else in all. */
  #constants(name: string | undefined, path: string): Node[] {
    const named = this.#all("VariableDeclarator").filter(({ node }) => nameOf(node) === name);
    return nearest(named, path).flatMap(({ node }) => (node.type === "VariableDeclarator" && node.init) || []);
  }

  /** All values of a table such as `CAUSES[trouble]`. */
  #entriesOf(table: Node, path: string): Node[] {
    const [value] = this.#constants(nameOf(table), path);
    const object = value?.type === "TSAsExpression" ? value.expression : value;
    if (object?.type !== "ObjectExpression") return this.#unfollowed(`${path}: ${nameOf(table)}[]`);
    return object.properties.map((one) => (one.type === "Property" ? one.value : one));
  }

  /** What a variable is set to, or what callers pass for a parameter. A destructured name counts as a member. */
  #valuesOf(name: string, place: Place): readonly (Node | null | undefined)[] {
    if (/^[A-Z_]+$/.test(name)) return this.#constants(name, place.path);
    for (const scope of around(place)) {
      const { node } = scope;
      const statements = node.type === "BlockStatement" ? node.body : [];
      const declared = statements.flatMap((one) => (one.type === "VariableDeclaration" ? one.declarations : []));
      const variable = declared.find((one) => nameOf(one) === name);
      if (variable !== undefined) return [variable.init];
      const parameters: readonly Node[] = isFunction(node) && "params" in node ? (node.params as Node[]) : [];
      const index = parameters.findIndex((one) => nameOf(one) === name);
      const parameter = parameters[index];
      if (parameter !== undefined)
        return [
          parameter.type === "AssignmentPattern" ? parameter.right : undefined,
          ...this.#argumentsOf(scope, index),
        ];
    }
    return this.#unfollowed(`.${name}`);
  }

  /** The functions that a call may mean: those of this name in its file, or else methods or imported functions. */
  #calleesOf({ node, path }: Place): Place[] {
    if (node.type !== "CallExpression") return [];
    const name = nameOf(node.callee);
    const named = FUNCTIONS.flatMap((type) => this.#all(type).filter((one) => functionName(one) === name));
    if (node.callee.type === "MemberExpression")
      return nearest(
        named.filter(({ parent }) => parent?.node.type === "MethodDefinition"),
        path,
      );
    return named.filter((one) => one.path === path || this.#imports(path, name, one.path));
  }

  #imports(path: string, name: string | undefined, from: string): boolean {
    return this.#all("ImportDeclaration").some(
      ({ node, path: file }) =>
        file === path &&
        node.type === "ImportDeclaration" &&
        resolveImport(path, node.source.value) === from &&
        node.specifiers.some(({ local }) => local.name === name),
    );
  }

  #argumentsOf(callee: Place, index: number): (Node | undefined)[] {
    const name = functionName(callee);
    if (name === undefined) return this.#unfollowed(`${callee.path}: a callback's parameter`);
    return this.#all("CallExpression").flatMap((call) =>
      call.node.type === "CallExpression" && nameOf(call.node.callee) === name && this.#calleesOf(call).includes(callee)
        ? [call.node.arguments[index]]
        : [],
    );
  }

  #resultsOf(call: Place, name: string | undefined): (Node | null)[] {
    const functions = this.#calleesOf(call);
    if (functions.length === 0) return this.#unfollowed(`${name}()`);
    return functions.flatMap((callee) => {
      if (callee.node.type === "ArrowFunctionExpression" && callee.node.expression) return [callee.node.body];
      return this.#all("ReturnStatement")
        .filter((one) => one.path === callee.path && around(one).find(({ node }) => isFunction(node)) === callee)
        .map(({ node }) => (node.type === "ReturnStatement" ? node.argument : null));
    });
  }
}

/** The places in this file, or all if it has none. */
function nearest(places: readonly Place[], path: string): Place[] {
  const own = places.filter((one) => one.path === path);
  return own.length > 0 ? own : [...places];
}
