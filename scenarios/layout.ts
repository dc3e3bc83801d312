import { isMap, isPair, isScalar, isSeq, type Document, type Node } from "yaml";

const lineWidth = 120;
/** Prose longer than a line that can safely be folded at its spaces. */
const foldable = /^(?=.{100})\S+(?: \S+)*$/;

/** Lays a file out as people do: block style at the top level, prose folded, small items on one line. */
export function laidOut(document: Document): string {
  layOut(document.contents);
  return document.toString({ lineWidth, flowCollectionPadding: true });
}

function layOut(root: Node | null): void {
  if (!isMap<Node, Node | null>(root)) return;
  for (const { key, value } of root.items) {
    if (isScalar(key) && key.value === "why" && isScalar(value) && foldable.test(String(value.value)))
      value.type = "BLOCK_FOLDED";
    const children = childrenOf(value);
    if (children.every((child) => isScalar(child))) flow(value);
    else for (const child of children) flow(child);
  }
}

function flow(node: unknown): void {
  if (!isMap(node) && !isSeq(node)) return;
  if (JSON.stringify(node).length < lineWidth) node.flow = true;
  else for (const child of childrenOf(node)) flow(child);
}

function childrenOf(node: unknown): unknown[] {
  if (!isMap(node) && !isSeq(node)) return [];
  return node.items.map((item) => (isPair(item) ? item.value : item));
}
