/** A driver that the tests and the table of known bugs can run. */
export interface ExampleDriver {
  /** The system's name in the table, such as `etcd/raft 3.4`. */
  readonly name: string
  /** Returns the command that installs what the driver needs, or `null` if everything is present. */
  readonly missing: () => string | null
  /** Builds the driver in `folder` unless it is there already, and returns its shell command. */
  readonly build: (folder: string) => string
}

/** The seeds with which the tests must reproduce every case. */
export const caseSeeds: readonly number[] = [1, 2, 3]

/** A replay of a known bug's shortest counterexample on a driver. */
export interface DriverCase {
  readonly model: string
  readonly bug: string
  readonly driver: ExampleDriver
  /** `unmodified` and `planted` are third-party libraries, without and with a bug that we added. `example` is our own node. */
  readonly origin: 'unmodified' | 'planted' | 'example'
  /** Arguments that are appended to the driver's command, such as the switch of the bug. */
  readonly switches: readonly string[]
  /** Overrides the budgets that are derived from the trace. */
  readonly constants?: Readonly<Record<string, number | boolean | string>>
  readonly maxStates?: number
  /** The property that the real nodes violate, or why the bug is not reproduced. */
  readonly expect: { readonly violates: string } | { readonly reason: string }
}
