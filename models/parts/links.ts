/** Enumerations of node pairs. */
import { type Call, type Id, ids, type StepTaken } from '../../checker/index.ts'

/** Returns all ordered pairs of distinct nodes. */
export function links(nodes: number): [Id, Id][] {
  return ids(nodes).flatMap((i) => others(i, nodes).map((j): [Id, Id] => [i, j]))
}

/** Returns all unordered pairs of distinct nodes, with the smaller ID first. */
export function pairs(nodes: number): [Id, Id][] {
  return links(nodes).filter(([i, j]) => i < j)
}

/** Returns every node except `self`. */
export function others(self: Id, nodes: number): Id[] {
  return ids(nodes).filter((other) => other !== self)
}

/** Returns a `calls` function that draws the action `name`, whose argument is a link, as a message along that link. */
export function alongLink(name: string, role: string): (before: unknown, after: unknown, step: StepTaken) => Call[] {
  return (_, __, { action, args: [link] }) => {
    if (action !== name) return []
    const [from, to] = link as readonly [number, number]
    return [{ from: [role, from], to: [role, to] }]
  }
}
