/**
 * A register on one server, with requests and replies as unordered messages. Each client has one operation open at a time. Loss is omitted:
 * a lost message is one that is never delivered, and every prefix of an execution is checked.
 *
 * Source: Herlihy & Wing, Linearizability: a correctness condition for concurrent objects, ACM TOPLAS 12(3), 1990. The bug is Stateright's
 * example single-copy-register with two servers.
 */
import { cells, defineModel, id, ids, type Model, monitor, network } from '../../checker/index.ts'
import { history } from '../../properties/in-models/history.ts'
import { wholeHistory } from '../../properties/in-models/whole-history.ts'
import { register } from '../../properties/specs/register.ts'
import { type Client, type Content, idle, next, reads, write } from '../parts/clients.ts'
import { linearizability } from '../parts/wording.ts'

type Message = { kind: 'write'; value: Content } | { kind: 'read' } | { kind: 'answer'; value: Content }

/** Clients write and read a register on a single server. */
export const singleCopyRegister: Model = defineModel({
  name: 'single-copy-register',
  about: 'Clients write and read a register on a single server',
  source: 'Herlihy & Wing, Linearizability, ACM TOPLAS 12(3), 1990',
  covers: [
    'Clients that write once and then read, with one outstanding request each',
    'Requests and responses as messages that may be reordered',
  ],
  omits: { 'lost messages': 'a lost message is one that is never delivered, and every prefix of an execution is checked' },
  constants: {
    clients: { default: 2, min: 1, max: 4, isBound: true, about: 'clients, each of which writes once' },
    reads: { default: 1, min: 0, max: 3, isBound: true, about: 'reads per client, after its write' },
    history: { default: 'monitor', oneOf: ['monitor', 'full'], about: 'which part of the client history is recorded' },
  },
  bugs: {
    'two-copies': {
      about: 'A second server keeps its own copy, and clients alternate between the two',
      source: 'Stateright, examples/single-copy-register.rs',
      violates: 'linearizable',
      constants: { clients: 1, reads: 1 },
    },
  },
  valueSemantics: true,
  state: (c, bug) => ({
    copy: cells<Content>(bug('two-copies') ? 2 : 1, null),
    client: cells<Client>(c.clients, idle),
    /** Nodes are the clients, then the servers. */
    net: network<Message>({ nodes: c.clients + 2 }),
    ops: c.history === 'full' ? monitor(wholeHistory(register)) : monitor(history(register)),
  }),
  roles: (c, bug) => ({ client: c.clients, server: bug('two-copies') ? 2 : 1 }),
  actions: (on, c, bug) => ({
    /** Enabled iff the client is idle and has operations left. */
    ask: on.action({
      each: ids(c.clients),
      over: (s, i) => next(s.client[i], [write(i), ...reads(c.reads)]),
      then: (s, i, { f, value }) => {
        const server = bug('two-copies') ? (i + s.client[i].answers) % 2 : 0
        s.client[i].isWaiting = true
        s.ops.invoke(i, f, value)
        s.net.send(i, c.clients + server, f === 'write' ? { kind: 'write', value } : { kind: 'read' })
      },
    }),
    /** Enabled iff a message is in flight. A server executes the request and replies; a client completes its operation. */
    receive: on.receive('net', {
      then: (s, to, message, from) => {
        if (message.kind === 'answer') {
          s.client[to] = { answers: s.client[to].answers + 1, isWaiting: false }
          s.ops.ok(to, message.value)
          return
        }
        const server = id(to - c.clients)
        if (message.kind === 'write') s.copy[server] = message.value
        s.net.send(to, from, { kind: 'answer', value: message.kind === 'write' ? null : s.copy[server] })
      },
    }),
  }),
  properties: (on, c) => ({
    linearizable: on.always(linearizability, (s) => s.ops.linearizable),
    ...(c.reads > 0 &&
      c.clients > 1 && {
        othersRead: on.sometimes('a client is about to read the value that another one wrote', (s) =>
          ids(c.clients).some((i) =>
            s.net.pending(i).some(({ message }) => message.kind === 'answer' && message.value !== null && message.value !== i + 1),
          ),
        ),
      }),
  }),
  done: (s, c) => s.client.every(({ answers }) => answers === 1 + c.reads),
  instances: [
    { constants: { clients: 1 }, expect: 'holds', distinct: 7, generated: 7, depth: 7 },
    { expect: 'holds', distinct: 180, generated: 313, depth: 13 },
    { constants: { clients: 2, reads: 2 }, expect: 'holds', distinct: 418, generated: 771, depth: 19 },
    { constants: { clients: 3 }, expect: 'holds', distinct: 11_090, generated: 30_433, depth: 19 },
    { constants: { history: 'full' }, expect: 'holds', distinct: 825, generated: 995, depth: 13 },
    { bugs: ['two-copies'], expect: 'linearizable', depth: 7 },
    { constants: { history: 'full' }, bugs: ['two-copies'], expect: 'linearizable', depth: 7 },
  ],
})
