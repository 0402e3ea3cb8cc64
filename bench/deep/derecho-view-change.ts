/**
 * A view change over a shared table, of which each member pushes its own row to the others. With the bug, two leaders commit different
 * views. After https://github.com/Derecho-Project/derecho/issues/126.
 */
import { defineModel, type Id, ids, type Model, network, type StateDraft, type StateView } from 'counterpoint'
import { mapNodes } from './per-node.ts'

/** `suspects`, `change` and `committed` are sets of members, as bit masks. */
type Row = { suspects: number; change: number; by: number; committed: number }
type View = StateView<ReturnType<typeof createState>>
type Draft = StateDraft<ReturnType<typeof createState>>

const has = (mask: number, i: Id): boolean => ((mask >> i) & 1) === 1

const createState = (c: { members: number }) => ({
  up: mapNodes(c.members, () => true),
  table: mapNodes(c.members, () => mapNodes(c.members, (): Row => ({ suspects: 0, change: 0, by: -1, committed: 0 }))),
  net: network<Row>({ nodes: c.members, order: 'fifo' }),
})

export const derechoViewChange: Model = defineModel({
  name: 'derecho-view-change',
  about: 'The lowest-ranked unsuspected member proposes the next view, the others echo it, and it commits',
  constants: { members: 5, crashes: { default: 2, isBound: true } },
  bugs: { b: 'A new leader neither waits for the others to suspect its predecessors nor adopts their proposal' },
  state: createState,
  actions: (on, c, bug) => {
    const all = ids(c.members)
    const own = (s: View, i: Id): Row => s.table[i][i]
    const trusted = (s: View, i: Id): Id[] => all.filter((j) => !has(own(s, i).suspects, j))
    const leaderOf = (s: View, i: Id): Id | undefined => trusted(s, i)[0]
    const isActive = (s: View, i: Id): boolean => s.up[i] && own(s, i).committed === 0 && trusted(s, i).length * 2 > c.members
    const push = (s: Draft, i: Id): void => {
      for (const j of trusted(s, i)) if (j !== i) s.net.send(i, j, own(s, i))
    }
    return {
      crash: on.action({
        each: all,
        when: (s, i) => s.up[i] && s.up.filter((u) => !u).length < c.crashes,
        then: (s, i) => {
          s.up[i] = false
        },
      }),
      suspect: on.action({
        each: all,
        over: (s, i) => trusted(s, i),
        when: (s, i, j) => isActive(s, i) && !s.up[j],
        then: (s, i, j) => {
          own(s, i).suspects |= 1 << j
          push(s, i)
        },
      }),
      propose: on.action({
        each: all,
        when: (s, i) => {
          if (!isActive(s, i) || leaderOf(s, i) !== i || own(s, i).suspects === 0 || own(s, i).by === i) return false
          return bug('b') || trusted(s, i).every((j) => ids(i).every((earlier) => has(s.table[i][j].suspects, earlier)))
        },
        then: (s, i) => {
          const prior = trusted(s, i)
            .map((j) => s.table[i][j])
            .sort((a, b) => b.by - a.by)[0] as Row
          own(s, i).change = prior.by >= 0 && !bug('b') ? prior.change : own(s, i).suspects
          own(s, i).by = i
          push(s, i)
        },
      }),
      commit: on.action({
        each: all,
        when: (s, i) => isActive(s, i) && trusted(s, i).every((j) => s.table[i][j].by === i),
        then: (s, i) => {
          own(s, i).committed = own(s, i).change
          push(s, i)
        },
      }),
      receive: on.receive('net', {
        then: (s, to, row, from) => {
          const mine = own(s, to)
          // The rows of suspected members are frozen.
          if (!isActive(s, to) || has(mine.suspects, from)) return
          const before = JSON.stringify(mine)
          s.table[to][from] = row
          mine.suspects |= row.suspects
          if (from === leaderOf(s, to) && row.by === from) Object.assign(mine, { change: row.change, by: from, committed: row.committed })
          if (JSON.stringify(mine) !== before) push(s, to)
        },
      }),
    }
  },
  properties: (on) => ({
    sameView: on.always(
      'all members that install the next view install the same one',
      (s) => new Set(s.table.map((t, i) => t[i as Id].committed).filter((v) => v > 0)).size <= 1,
    ),
  }),
})
