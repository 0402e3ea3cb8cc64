import type { Json, Model, Program } from '../../checker/index.ts'
import { fillRecord } from '../../core/groups.ts'
import type { TraceDocument } from '../document/format.ts'
import type { Guide } from './guide.ts'
import type { RunPolicy } from './nearby/cluster-run.ts'
import type { NodeDriver } from './node-driver.ts'
import type { JsonObject, NodeGreeting } from './protocol.ts'
import type { CheckContext, SimulationPreset } from './simulation/preset.ts'

/** Maps each kind of fault to the constants that the search for it overrides. */
export type FaultBudgets = Readonly<Record<string, Program['constants']>>

/** Everything that is specific to one protocol when real nodes are checked: its workload, properties and guides. */
export interface ProtocolFamily {
  readonly name: string
  /** The bundled models of this protocol. `check MODEL --driver` accepts their names, and their traces can be guides. */
  readonly models: readonly string[]
  /**
   * Defines the model of a cluster with `defineCluster`. The defaults of the constants may depend on `model` and on the driver, but
   * nothing else may depend on `model`: a saved trace records only the constants.
   */
  readonly createModel: (driver: NodeDriver, guide: Guide | null, model: string) => Model
  /**
   * Converts a counterexample of one of `models` to a guide.
   * @throws UserError `bad-trace` if a step has no counterpart on this driver
   */
  readonly createGuide: (trace: TraceDocument, greeting: NodeGreeting) => Guide
  /** Returns the policy of the random runs near a trace. */
  readonly createPolicy: (guide: Guide, trace: TraceDocument, greeting: NodeGreeting) => RunPolicy
  /** Returns the properties that a finished search could not check, because the driver never reported what they are about. */
  readonly listUnobservable?: (driver: NodeDriver) => readonly string[]
  /** Returns the properties that nothing in a finished search could have violated, each with the reason. */
  readonly explainUntested?: (
    driver: NodeDriver,
    wasTaken: (action: string) => boolean,
    constants: Program['constants'],
  ) => Readonly<Record<string, string>>
  readonly simulation: SimulationPreset
  /** Returns a small search for each kind of fault that the default constants omit. Every correct implementation must pass them. */
  readonly listFaultBudgets: (context: CheckContext) => FaultBudgets
  /** The number of states after which each search of `listFaultBudgets` is cut short, if it differs from the default. */
  readonly maxFaultStates?: number
  /** Returns the events that a driver of protocol version 1 is spared, as noun phrases. */
  readonly listSparedEvents: (greeting: NodeGreeting, constants: Program['constants']) => readonly string[]
  /**
   * Projections of a model's state and of the real nodes' states to values that should be equal after each step of a trace. If a
   * replay finds nothing, they identify the step at which the real nodes behaved differently.
   */
  readonly compare?: {
    readonly model: (state: Readonly<Record<string, Json>>, trace: TraceDocument) => Json
    readonly real: (nodes: readonly JsonObject[], trace: TraceDocument) => Json
  }
}

const readProperties = [
  'linearizable',
  'freshReads',
  'eventsAfter',
  'monotonicReads',
  'readYourWrites',
  'monotonicWrites',
  'writesFollowReads',
]

/** Returns the result of a family's `explainUntested`, and the properties of reads if none succeeded. */
export function explainUntested(
  family: ProtocolFamily,
  driver: NodeDriver,
  wasTaken: (action: string) => boolean,
  constants: Program['constants'],
): Record<string, string> {
  const hasRead = driver.listRequests().some(({ name, outcome }) => name === 'read' && outcome === 'ok')
  return { ...(!hasRead && fillRecord(readProperties, 'no read was answered')), ...family.explainUntested?.(driver, wasTaken, constants) }
}
