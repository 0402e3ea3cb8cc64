/** A full mesh of `Link` proxies between the nodes of a cluster, for delaying traffic and creating partitions. */
import { Link, type LinkDirection, type LinkMode } from './link.ts'

export class LinkProxies {
  /** The proxies, indexed by connecting node, target node and the target's port index. */
  readonly #links: readonly (readonly (readonly Link[])[])[]
  /** The proxies' listening ports, indexed like `#links`. */
  readonly #ports: readonly (readonly (readonly number[])[])[]
  readonly #cut = new Set<string>()

  private constructor(links: readonly (readonly (readonly Link[])[])[], ports: readonly (readonly (readonly number[])[])[]) {
    this.#links = links
    this.#ports = ports
  }

  /**
   * Starts a proxy from each node to every peer port.
   * @param targets The peer ports of each node.
   */
  static async between(targets: readonly (readonly number[])[]): Promise<LinkProxies> {
    const links = targets.map(() => targets.map((ports) => ports.map((port) => new Link(port))))
    const ports = await Promise.all(links.map((row) => Promise.all(row.map((pair) => Promise.all(pair.map((link) => link.listen()))))))
    return new LinkProxies(links, ports)
  }

  /** Returns a view of the same links in which node `i` is node `order[i]` of this view. */
  renumbered(order: readonly number[]): LinkProxies {
    const of = <T>(table: readonly (readonly (readonly T[])[])[]): readonly (readonly (readonly T[])[])[] =>
      order.map((from) => order.map((to) => table[from]?.[to] ?? []))
    return new LinkProxies(of(this.#links), of(this.#ports))
  }

  /** Returns the port that `from` must use to reach port number `at` in the port list of `to`. */
  port(from: number, to: number, at = 0): number {
    return this.#ports[from]?.[to]?.[at] ?? 0
  }

  /**
   * Sets the mode for traffic from one node to another, regardless of which of them opened the connection. Also heals a cut between them.
   */
  set(from: number, to: number, mode: LinkMode): void {
    if (this.isCut(from, to)) {
      for (const pair of [`${from} ${to}`, `${to} ${from}`]) this.#cut.delete(pair)
      for (const [link] of this.#between(from, to)) link.heal()
    }
    for (const [link, direction] of this.#between(from, to)) link.set(direction, mode)
  }

  /** Returns the number of bytes sent from one node to another, including held bytes. */
  bytesSent(from: number, to: number): number {
    return this.#between(from, to).reduce((sum, [link, direction]) => sum + link.passed[direction] + link.held[direction], 0)
  }

  /** Resets the connections between two nodes and refuses new ones. */
  cut(a: number, b: number): void {
    this.#cut.add(`${a} ${b}`).add(`${b} ${a}`)
    for (const [link] of this.#between(a, b)) link.cut()
  }

  isCut(a: number, b: number): boolean {
    return this.#cut.has(`${a} ${b}`)
  }

  /** Heals all cuts and sets every link to `pass`. */
  heal(): void {
    this.#cut.clear()
    for (const link of this.#links.flat(2)) {
      link.heal()
      for (const direction of ['there', 'back'] as const) link.set(direction, 'pass')
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#links.flat(2).map((link) => link.close()))
  }

  #between(from: number, to: number): readonly (readonly [Link, LinkDirection])[] {
    const there = (this.#links[from]?.[to] ?? []).map((link) => [link, 'there'] as const)
    const back = (this.#links[to]?.[from] ?? []).map((link) => [link, 'back'] as const)
    return [...there, ...back]
  }
}
