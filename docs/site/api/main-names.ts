/**
 * The exports with which each API page opens, keyed by the page's name. Each page lists up to five, in the order in which a new user needs
 * them, with a sentence on what each is for.
 */
export const mainNamesByPage: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  assert: {
    assertHolds: 'Asserts that every property of a model holds.',
    assertBreaks: 'Asserts that a model violates a given property, for example with a known bug switched on.',
    assertConforms: 'Asserts that your implementation behaves like its model on random walks.',
    assertLinearizable: 'Asserts that a recorded history of operations is linearizable.',
    assertIsolation: 'Asserts that recorded transactions satisfy an isolation level.',
  },
  checker: {
    defineModel: 'Describes a system by its state, its actions and the properties that must hold.',
    check: 'Searches the states of a model, and returns a verdict with any counterexamples.',
    network: 'Adds a network to a model, with faults such as lost messages and partitions.',
    choose: 'Makes a nondeterministic choice in an action. The checker tries every alternative.',
    ids: 'Lists the IDs of a group of nodes, for example to give each node its own instance of an action.',
  },
  cluster: {
    checkCluster: 'Runs your nodes under simulated crashes and network faults, and checks their properties.',
    ClusterOptions: 'Configures a check whose nodes are objects in the test process.',
    ClusterModuleOptions: 'Configures a check whose nodes each load their own copy of a module.',
    ClusterProgramOptions: 'Configures a check whose nodes are Node.js programs.',
    ClusterNodeContext: 'Gives a node its identity, network and storage when it starts.',
    ClusterError: 'Reports a failing run, and how to replay it.',
  },
  drivers: {
    defineSystem: 'Connects your store, replica set or lock, so that it can be tested for known anomalies.',
    implementation: 'Maps the actions of a model to calls of your code.',
    fuzz: 'Runs random walks of a model on an implementation, and compares the two.',
    replayOnTarget: 'Runs a counterexample on a real system, to see whether the violation occurs there.',
    validate: 'Checks that a model can explain the log of a real run.',
  },
  'fast-check': {
    linearizable: 'Creates a property that tests an object for linearizability under concurrent clients.',
    consistent: 'Creates the same kind of property for any consistency level.',
    walks: 'Generates random paths of a model as test cases.',
    programs: 'Generates tests, each of which lists the calls of several concurrent clients.',
    runProgram: 'Runs one interleaving of a generated test, and records its history.',
  },
  histories: {
    recorder: 'Records the calls and results of your clients as a history.',
    verify: 'Checks a history against a specification, such as a register or a queue, at a consistency level.',
    verifyFile: 'Reads a history from a file and checks it.',
    verifyIsolation: 'Checks transactions against isolation levels, and reports their anomalies.',
    checkDatabase: 'Runs workloads on a database server, and tests the guarantees that it promises.',
  },
  models: {
    raft: 'Models leader election and log replication in Raft.',
    dynamo: 'Models a replicated store with read and write quorums.',
    transactions: 'Models database transactions under a choice of concurrency controls.',
    chubby: 'Models a lock service with leased sessions and master failover.',
    models: 'Lists all bundled models.',
  },
  properties: {
    history: "Creates a monitor that checks whether the operations of a model's clients are linearizable.",
    sessions: 'Creates a monitor for weaker levels, such as read-your-writes.',
    transactions: "Creates a monitor that checks the isolation of a model's transactions.",
    converged: 'Checks that all replicas are equal.',
    durable: 'Checks that no acknowledged write is lost.',
  },
  races: {
    checkRaces: 'Runs concurrent calls of your application in many interleavings, and rejects if it finds a race.',
    controlled: 'Wraps an asynchronous function, so that the search decides when it runs.',
    RaceOptions: 'Configures the setup, calls, faults and limits of a search.',
    RaceError: 'Reports the failing schedule, and how to replay it.',
    RaceSearchResult: 'Describes what a search covered if it found no race.',
  },
  tla: {
    loadTla: 'Loads a TLA+ or PlusCal specification as a model.',
    TlaOptions: 'Configures the loading, such as where to look for modules.',
  },
  traces: {
    showTrace: 'Formats a counterexample as text for a terminal.',
    writeTrace: 'Serializes a trace as JSON.',
    readTrace: 'Parses and validates a saved trace.',
    replay: 'Runs the steps of a trace in its model, and checks its property again.',
    startExplorer: 'Serves a local web page on which you can step through a model.',
  },
  vitest: {
    toHold: 'Asserts that every property of a model holds.',
    toBreak: 'Asserts that a model violates a given property, for example with a known bug switched on.',
    toBeLinearizable: 'Asserts that a recorded history of operations is linearizable.',
    toSatisfyIsolation: 'Asserts that recorded transactions satisfy an isolation level.',
    toBeExplainedBy: 'Asserts that a model can explain the log of a real run.',
  },
}
