/** The form in which a property gets a node whose clock, files or environment differ from the property's own. */
import type { Incarnation } from './engine/simulator.ts'
import { interceptReads } from './intercept-reads.ts'
import { runAsNode } from './sandbox/context.ts'

/** Returns a view of a program's exports, whose functions and getters run as the node. Objects are not wrapped, so they keep their identity. */
export function createProgramView(node: Incarnation, exports: unknown): unknown {
  return interceptReads(exports, (get) => runAsNode(node, get))
}
