/** Descriptions and constants of sessions, shared by the lock and cache models. */

export const covers: readonly string[] = [
  'Sessions with leases that KeepAlives extend: the master holds a call until the lease is about to expire, or it has something to report (section 2.8)',
  'Leases that clients count conservatively: from the call, without the time for which the master held it, and shortened by the bound on clock drift',
  'Jeopardy and the grace period; clocks that run at different rates within a bound; messages with any delay and in any order',
  'Fail-overs: a new epoch, refusal of calls of earlier ones, leases extended by the new master, which first waits until each session has acknowledged the fail-over or ended (section 2.9)',
]

export const omits: Readonly<Record<string, string>> = {
  'the election of the master and the replication of the database':
    'There is one master at a time, which chubby-cell shows; what is in the database survives it, which is a matter of consensus',
  'the clock of the next master': 'It extends all leases to their full length when it begins, so only the later drift of its clock matters',
  'lost and repeated messages':
    'A lost message is like one that is delivered too late to matter. A client that repeated a call would need numbers to recognize late replies; here it repeats a call only when the call is known to be lost with its master',
  'new sessions of clients whose session has ended': 'They behave like other clients',
  'pauses of processes':
    'They are equivalent to slow messages: a client checks its clock before each action, and everything that it sends may arrive late',
}

type TickConstant = Readonly<Record<'default' | 'min' | 'max', number>> & { readonly about: string }

export const sessionConstants: Readonly<Record<'lease' | 'grace' | 'driftEvery' | 'boundEvery', TickConstant>> = {
  lease: { default: 2, min: 2, max: 12, about: 'ticks for which the master extends the lease of a session' },
  grace: { default: 0, min: 0, max: 12, about: 'ticks for which a client whose lease has run out waits for the master' },
  driftEvery: {
    default: 0,
    min: 0,
    max: 12,
    about: 'clock drift: the number of ticks in which one clock may gain a tick on another; 0 for no drift',
  },
  boundEvery: { default: 0, min: 0, max: 12, about: 'the drift that clients allow for, in the same unit' },
}
