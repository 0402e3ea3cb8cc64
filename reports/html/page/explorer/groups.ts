/** Groups enabled steps by process and disabled actions by guard. */
import { groupsOf } from '../../../../core/groups.ts'
import type { DisabledAction, EnabledChoice } from '../../../explorer/api.ts'

export interface Group<T> {
  readonly process: number | null
  readonly members: readonly T[]
}

/** Groups by process number, with the environment last. Keeps the order within each group. */
export function byProcess<T extends Pick<EnabledChoice, 'process'>>(all: readonly T[]): readonly Group<T>[] {
  return [...groupsOf(all, (one) => one.process)]
    .map(([process, members]) => ({ process, members }))
    .sort((a, b) => (a.process ?? Number.POSITIVE_INFINITY) - (b.process ?? Number.POSITIVE_INFINITY))
}

/** The instances of an action that the same guard disables. */
export interface GuardGroup extends Pick<DisabledAction, 'by' | 'source' | 'also'> {
  readonly action: string
  readonly instances: readonly DisabledAction[]
}

export function byGuard(all: readonly DisabledAction[]): readonly GuardGroup[] {
  const groups = groupsOf(all, (one) => JSON.stringify([actionOf(one), one.by, one.source, one.also]))
  return [...groups.values()].flatMap((instances) => {
    const [first] = instances
    return first === undefined ? [] : [{ action: actionOf(first), by: first.by, source: first.source, also: first.also, instances }]
  })
}

function actionOf({ text }: DisabledAction): string {
  return text.slice(0, text.indexOf('('))
}
