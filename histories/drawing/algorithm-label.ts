/**
 * Maps the names of algorithms to their display labels. The `algorithm` of a verdict is a stable interface (`--json`, exported results), so
 * it is translated only for display.
 */
const labels = new Map([
  ['a look at the times', 'timestamp check'],
  ['likely order of writes', 'heuristic write order'],
  ['inference of write orders', 'write order inference'],
  ['search of write orders', 'write order search'],
  ['zones with the reads moved back (Golab, Li & Shah 2011)', 'zones with shifted reads (Golab, Li & Shah 2011)'],
  ['items enqueued against items dequeued', 'comparison of enqueues and dequeues'],
  ['comparison of the reads after the last change', 'comparison of final reads'],
  ['acknowledged writes against final reads', 'comparison of acknowledged writes and final reads'],
  ['saturation of the view of each process', 'per-process saturation'],
  ['search of an order for each process', 'per-process order search'],
  ['possible writes of each read', 'candidate writes of each read'],
  ['possible writes of each quiet read', 'candidate writes of each non-concurrent read'],
  ['forced orders', 'saturation'],
  ['search of one order for all processes', 'total order search'],
  ['values that come back', 'session scan for non-monotonic reads'],
  ['own writes not read', 'session scan for missed writes'],
  ['writes seen out of order', 'session scan for reordered writes'],
  ['clocks of what was read', 'session scan for missed dependencies'],
  ['numbers in their own order', 'ordering by value'],
  ['set by element, changes made as late as possible', 'per-element sweep of a set'],
  ['ids compared in pairs', 'duplicate detection'],
])

/** Returns the display label of `algorithm`. If the keys of a history needed different algorithms, `; ` separates their names. */
export function algorithmLabel(algorithm: string): string {
  return algorithm
    .split('; ')
    .map((name) => labels.get(name) ?? name)
    .join('; ')
}
