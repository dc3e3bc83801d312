import type { Select } from "../../../../scenarios/select.ts";
import { byName, ExpectedError, Refused, shortName, type WatchedNode } from "../../../core/index.ts";
import { matchesNode, type ProbeContext } from "../../../kinds/index.ts";
import type { Sender } from "../../../platform/index.ts";
import { Standings } from "../../kubernetes/watching/standing.ts";
import { matchingNodes, requireKubernetes } from "../../kubernetes/watching/watches.ts";

interface NodeSender {
  readonly name: string;
  readonly sender: Sender;
}

interface NodeProxies {
  readonly select?: Select | undefined;
  readonly proxyPort: number;
  /** @param proxy `host:port` */
  through(proxy: string): Sender;
}

const lookEveryMs = 100;

/**
 * The proxies of the selected nodes, at their InternalIP. A lost node's requests move to another node's proxy, as they
 * would for a rescheduled service.
 */
export async function nodeSenders(
  { select = {}, proxyPort, through }: NodeProxies,
  context: ProbeContext,
): Promise<NodeSender[]> {
  const { items } = await requireKubernetes(context).open({ collection: "nodes" });
  const nodes = inOrder(matchingNodes([...items.values()], select, context.name));
  const standings = new Standings({ clock: context.clock, hit: () => context.hit() }, items);
  // A node's name is often a full host name, whose domain adds nothing.
  const short = nodes.map(({ name }) => shortName(name));
  const names = new Set(short).size === nodes.length ? short : nodes.map(({ name }) => name);

  /** A node that takes over may not be among the proxies that the host's credentials allow. */
  const replacement = (proxy: string): Sender => {
    try {
      return through(proxy);
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      context.note(`${context.name}: ${error.message}`);
      return { send: (done) => (done("unknown"), () => {}), close() {} };
    }
  };

  const senderFrom = (first: WatchedNode, index: number, stream: string): Sender => {
    const proxyOf = (one: WatchedNode): string => `${addressOf(one, context.name)}:${proxyPort}`;
    const senders = new Map([[proxyOf(first), through(proxyOf(first))]]);
    let node = first;
    let lookedMs = -Infinity;
    const look = (): void => {
      lookedMs = context.clock.now();
      standings.takeHits();
      // `unknown` while the call that kills it is in flight.
      const isThere = (one: WatchedNode): boolean =>
        items.has(one.uid) && !["killed", "unknown"].includes(standings.node(one));
      if (isThere(node)) return;
      const others = inOrder(
        [...items.values()].filter((one) => isThere(one) && one.ready && one.address !== undefined),
      );
      const alike = others.filter((one) => matchesNode(one, select));
      const next = (alike.length > 0 ? alike : others)[index % (alike.length || others.length || 1)];
      if (!next) return;
      context.note(`${stream}: node ${node.name} is gone; requests now go through the proxy on ${next.name}`);
      node = next;
    };
    return {
      ready: async () => senders.get(proxyOf(first))!.ready?.(),
      send(...request) {
        if (context.clock.now() - lookedMs >= lookEveryMs) look();
        const proxy = proxyOf(node);
        const sender = senders.get(proxy) ?? replacement(proxy);
        senders.set(proxy, sender);
        return sender.send(...request);
      },
      close() {
        for (const sender of senders.values()) sender.close();
      },
    };
  };
  return nodes.map((node, index) => {
    const name = nodes.length === 1 ? context.name : `${context.name}/${names[index]}`;
    return { name, sender: senderFrom(node, index, name) };
  });
}

function inOrder(nodes: readonly WatchedNode[]): WatchedNode[] {
  return nodes.toSorted(byName);
}

function addressOf({ name, address }: WatchedNode, probe: string): string {
  if (address === undefined) {
    const reason = `node ${name} has no InternalIP, so its proxy can't be reached; select another node`;
    throw ExpectedError.ofProbe(probe, reason);
  }
  return address.includes(":") ? `[${address}]` : address;
}
