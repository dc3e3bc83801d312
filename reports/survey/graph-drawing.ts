import { Graph, layout } from "@dagrejs/dagre";
import { curveBumpX, line } from "d3-shape";
import { truncated } from "../../runner/core/counts.ts";
import { html, type Markup } from "../page/markup.ts";
import { visible } from "../escaping/untrusted.ts";

export interface GraphNode {
  /** Its id on the page. */
  readonly anchor: string;
  readonly name: string;
  /** It was not tested itself. */
  readonly isExternal: boolean;
}

/** `from` calls `to`. */
export interface GraphEdge {
  readonly from: GraphNode;
  readonly to: GraphNode;
  readonly strength: "hard" | "soft" | "not-exercised" | "unknown";
  readonly label: string;
  readonly facts: readonly string[];
  readonly href?: string | undefined;
}

interface Point {
  x: number;
  y: number;
}

/** Beyond these, lines can't be followed, or the text gets too small. */
const max = { edges: 40, width: 1_500, nameLength: 26 };
/** Of the monospace font in the style sheet: there is no browser here to measure text. */
const characterWidth = 7.9;
const nodeHeight = 32;
const curve = line<Point>(
  ({ x }) => x,
  ({ y }) => y,
)
  .curve(curveBumpX)
  .digits(1);

/** The whole graph, with callers on the left; undefined if it would be too large to read. */
export function graphDrawing(nodes: readonly GraphNode[], edges: readonly GraphEdge[]): Markup | undefined {
  if (edges.length > max.edges) return undefined;
  const size = {
    rankdir: "LR" as const,
    nodesep: 18,
    edgesep: 12,
    ranksep: 110,
    marginx: 4,
    marginy: 8,
    width: 0,
    height: 0,
  };
  // With one width for all, no edge passes behind a wider neighbour.
  const texts = nodes.map(({ name }) => truncated(visible(name), max.nameLength));
  const nodeWidth = Math.ceil(Math.max(...texts.map(({ length }) => length)) * characterWidth) + 24;
  const boxes = nodes.map((node, at) => ({ node, text: texts[at]!, width: nodeWidth, height: nodeHeight, x: 0, y: 0 }));
  const routes = edges.map((edge) => ({ edge, points: [] as Point[] }));
  const graph = new Graph({ multigraph: true });
  graph.setGraph(size);
  for (const box of boxes) graph.setNode(box.node.anchor, box);
  for (const [at, route] of routes.entries())
    graph.setEdge(route.edge.from.anchor, route.edge.to.anchor, route, String(at));
  // Writes the positions into the objects above.
  layout(graph);
  if (size.width > max.width) return undefined;

  const boxOf = (node: GraphNode): Point => boxes[nodes.indexOf(node)]!;
  // dagre aims at the middle of a box; at its sides, arrows stay clear of the boxes above and below.
  const port = (node: GraphNode, towards: Point): Point => {
    const { x, y } = boxOf(node);
    return {
      x: x + (Math.sign(towards.x - x) * nodeWidth) / 2,
      y: y + Math.tanh((towards.y - y) / 50) * (nodeHeight / 3),
    };
  };
  const pathOf = ({ from, to }: GraphEdge, points: readonly Point[]): string | null => {
    if (from === to) return curve(points);
    // Every other point lies between two columns. Those only add crossings, unless they keep two edges apart.
    const hasTwin =
      edges.filter((edge) => [from, to].every((node) => node === edge.from || node === edge.to)).length > 1;
    const half = (Math.sign(points.at(-1)!.x - points[0]!.x) * nodeWidth) / 2;
    const via = points.slice(1, -1).flatMap(({ x, y }, at) => {
      if (at % 2 === 0) return hasTwin ? [{ x, y }] : [];
      return [-half, half].map((offset) => ({ x: x + offset, y }));
    });
    return curve([port(from, via[0] ?? boxOf(to)), ...via, port(to, via.at(-1) ?? boxOf(from))]);
  };
  const heads = [...new Set(edges.map(({ strength }) => strength))].map(
    (strength) =>
      html`<marker id="head-${strength}" class="${strength}" viewBox="0 0 10 10" refX="8" refY="5" markerWidth="11" markerHeight="11" markerUnits="userSpaceOnUse" orient="auto"><path d="M0 0L10 5L0 10z"/></marker>`,
  );
  return html`<div class="scroll"><svg class="graph" role="group" aria-label="dependencies" width="${size.width}" height="${size.height}" viewBox="0 0 ${size.width} ${size.height}"><defs>${heads}</defs>
${routes.map(({ edge, points }) => html`<g class="edge ${edge.strength}"><title>${edge.from.name} → ${edge.to.name}: ${[edge.label, ...edge.facts].join(", ")}</title><path d="${pathOf(edge, points)}" marker-end="url(#head-${edge.strength})"/></g>\n`)}
${boxes.map(({ node, text, x, y, width, height }) => html`<a href="#${node.anchor}"${node.isExternal && html` class="external"`}><title>${node.name}</title><rect x="${x - width / 2}" y="${y - height / 2}" width="${width}" height="${height}" rx="${node.isExternal ? height / 2 : 6}"/><text x="${x}" y="${y}">${text}</text></a>\n`)}</svg></div>`;
}
