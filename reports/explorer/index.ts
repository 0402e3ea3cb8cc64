/** The explorer, an interactive browser view of a model's state space. */
export { type DriverExplorerOptions, exploreDriver } from './driver-explorer.ts'
export { type ExplorerOptions, type RunningExplorer, startExplorer } from './server.ts'
