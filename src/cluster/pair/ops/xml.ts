import { XMLParser } from "fast-xml-parser";

/** An XML element without text, which is all a Pacemaker configuration consists of. */
export interface Element {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly children: readonly Element[];
}

/** Makes an element; attributes that are `undefined` are left out. */
export function element(
  tag: string,
  attributes: Readonly<Record<string, string | undefined>>,
  children: readonly Element[] = [],
): Element {
  const given = Object.entries(attributes).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, value] as const],
  );
  return { tag, attributes: Object.fromEntries(given), children };
}

const parser = new XMLParser({
  preserveOrder: true,
  ignoreAttributes: false,
  attributeNamePrefix: "",
  parseAttributeValue: false,
});
/**
 * An element as fast-xml-parser returns it with `preserveOrder`: its children under its tag, its attributes under `:@`.
 */
type Raw = Readonly<Record<string, unknown>>;

/** Reads elements; text between them is dropped. @throws Error when it is not XML. */
export function parseXml(xml: string): Element[] {
  return convert(parser.parse(xml, true) as Raw[]);
}

function convert(nodes: readonly Raw[]): Element[] {
  return nodes.flatMap((node) => {
    const tag = Object.keys(node).find((name) => name !== ":@");
    if (tag === undefined || tag.startsWith("#") || tag.startsWith("?")) return [];
    const attributes = (node[":@"] ?? {}) as Element["attributes"];
    return [{ tag, attributes, children: convert(node[tag] as Raw[]) }];
  });
}

/** Tags of the CIB elements in which the order of the children has no meaning. */
const unordered = new Set([
  "instance_attributes",
  "meta_attributes",
  "operations",
  "cluster_property_set",
  "constraints",
]);

const escaped = (value: string): string =>
  value.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");

const rank = (name: string): string => (name === "id" ? "" : name);

/**
 * Serializes an element so that equal configurations give equal text: attributes are sorted with `id` first, and so are
 * children whose order has no meaning.
 */
export function canonicalXml(root: Element, indent = ""): string {
  const attributes = Object.entries(root.attributes)
    .toSorted(([a], [b]) => (rank(a) < rank(b) ? -1 : 1))
    .map(([name, value]) => ` ${name}="${escaped(value)}"`)
    .join("");
  const children = root.children.map((child) => canonicalXml(child, `${indent}  `));
  if (children.length === 0) return `${indent}<${root.tag}${attributes}/>`;
  const inside = (unordered.has(root.tag) ? children.toSorted() : children).join("\n");
  return `${indent}<${root.tag}${attributes}>\n${inside}\n${indent}</${root.tag}>`;
}
