/** The corpus of bugs that default options must keep finding. CONTRIBUTING.md says how to add a subject. */

import { protocols } from '../../cluster/testing/protocols.ts'
import type { RaceProgram } from '../../races/programs/testing/program.ts'
import { racePrograms } from '../../races/programs/testing/programs.ts'
import { deepModelNames } from '../deep/names.ts'
import { provedScopes } from '../deep/proofs.ts'
import type { CorpusCase } from './case.ts'
import { listLockCases, listObjectCases } from './object-cases.ts'
import { listOperationsCases } from './operations-cases.ts'
import { createModelCase, createProofCase, listClusterCases, listReplicaCases, provedProtocols } from './protocol-cases.ts'
import { listRaceCases } from './race-cases.ts'
import { raftCases } from './raft-cases.ts'
import { listRenamedCases } from './renamed-cases.ts'
import { listReplayCases } from './replay-cases.ts'
import { listRuntimeCases } from './runtime-cases.ts'
import { designCases, editedModelCases } from './small-model-cases.ts'
import { applications } from './subjects/applications.ts'
import { classes } from './subjects/classes.ts'
import { handlers } from './subjects/handlers.ts'
import { lagAndFailover } from './subjects/lag-and-failover.ts'
import { locks } from './subjects/locks.ts'
import { objects } from './subjects/objects.ts'
import { packages } from './subjects/packages.ts'
import { replayed } from './subjects/replayed.ts'
import { replicas } from './subjects/replicas.ts'
import { reportedLocks, reportedObjects, reportedPrograms } from './subjects/reported.ts'
import { reportedPackages } from './subjects/reported-packages.ts'
import { serviceObjects, servicePrograms } from './subjects/services.ts'
import { stores } from './subjects/stores.ts'
import { systems } from './subjects/systems.ts'
import { workerCases } from './subjects/workers.ts'
import { recoveringWorkers } from './subjects/workers-recovering.ts'
import { searchedWorkers } from './subjects/workers-searched.ts'
import { workloads } from './subjects/workloads.ts'
import { suiteCases } from './suite-cases.ts'
import { listSystemCases } from './system-cases.ts'
import { listWorkloadCases } from './workload-cases.ts'

const listProtocolCases = (all: typeof protocols): CorpusCase[] =>
  Object.entries(all).flatMap(([name, protocol]) => listClusterCases(name, protocol))

const onNode: readonly CorpusCase[] = [
  ...[...locks, ...reportedLocks].flatMap(listLockCases),
  ...[...objects, ...reportedObjects].flatMap(listObjectCases),
  ...[...racePrograms, ...handlers, ...applications, ...reportedPrograms, ...servicePrograms].flatMap(listRaceCases),
  ...[...packages, ...reportedPackages, ...classes, ...serviceObjects].flatMap(listOperationsCases),
  ...suiteCases,
  ...systems.flatMap((subject) => listSystemCases(subject)),
  ...workloads.flatMap(listWorkloadCases),
  ...listProtocolCases({ ...protocols, ...stores }),
  ...[...replicas, ...searchedWorkers, ...recoveringWorkers, ...lagAndFailover].flatMap(listReplicaCases),
  ...raftCases,
  ...replayed.flatMap(listReplayCases),
  ...workerCases,
  ...editedModelCases,
  ...designCases,
  ...[...deepModelNames, 'scylla-lwt-read'].map(createModelCase),
  ...[...provedScopes, ...provedProtocols].map(createProofCase),
]

/** Longer names change what a report leaves out, so any race counts, as in the other variations. */
const listAnyRaceCases = (program: RaceProgram): CorpusCase[] => listRaceCases({ ...program, symptom: /./ })

/** The subjects that run a published package are left out, since that defines most of their names. */
const renamed: readonly CorpusCase[] = [
  listRenamedCases('subjects/locks.ts', { locks }, (copy) => copy.locks.flatMap(listLockCases)),
  listRenamedCases('subjects/objects.ts', { objects }, (copy) => copy.objects.flatMap(listObjectCases)),
  listRenamedCases('subjects/reported.ts', { reportedLocks, reportedObjects, reportedPrograms }, (copy) => [
    ...copy.reportedLocks.flatMap(listLockCases),
    ...copy.reportedObjects.flatMap(listObjectCases),
    ...copy.reportedPrograms.flatMap(listAnyRaceCases),
  ]),
  listRenamedCases('../../races/programs/testing/programs.ts', { racePrograms }, (copy) => copy.racePrograms.flatMap(listAnyRaceCases)),
  listRenamedCases('subjects/handlers.ts', { handlers }, (copy) => copy.handlers.flatMap(listAnyRaceCases)),
  listRenamedCases('subjects/applications.ts', { applications }, (copy) => copy.applications.flatMap(listAnyRaceCases)),
  listRenamedCases('subjects/services.ts', { servicePrograms, serviceObjects }, (copy) => [
    ...copy.servicePrograms.flatMap(listAnyRaceCases),
    ...copy.serviceObjects.flatMap(listOperationsCases),
  ]),
  listRenamedCases('subjects/classes.ts', { classes }, (copy) => copy.classes.flatMap(listOperationsCases)),
  listRenamedCases('../../cluster/testing/protocols.ts', { protocols }, (copy) => listProtocolCases(copy.protocols)),
  listRenamedCases('subjects/stores.ts', { stores }, (copy) => listProtocolCases(copy.stores)),
].flat()

export const corpus: readonly CorpusCase[] = [...onNode, ...renamed, ...listRuntimeCases(onNode)]
