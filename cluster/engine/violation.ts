/** A property that does not hold in a run. */
export interface ClusterViolation {
  readonly property: string
  /** The property's explanation, or an empty string if it gave none. */
  readonly message: string
  readonly cause?: unknown
  /** Further lines for the report. */
  readonly evidence?: () => string
}
