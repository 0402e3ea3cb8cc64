/**
 * Adds a step in which node-redis hands a reply to its caller. The replies on a socket keep their order, so a client that was paused there
 * would also stop the others that share its connection. Only a `SteppedRun` needs this step.
 */
import { currentContext } from '../../scheduler/context.ts'
import type { AdapterEnvironment, AdapterSession } from '../adapter.ts'

interface CommandQueueModule {
  readonly default: { readonly prototype: { addCommand(...args: unknown[]): Promise<unknown> } }
}

export function adaptNodeRedisReplies({ patches, onModule }: AdapterEnvironment): AdapterSession {
  const patch = ({ default: { prototype } }: CommandQueueModule): void =>
    patches.replace(prototype, 'addCommand', (original) => {
      return function addCommand(this: unknown, ...args: unknown[]): Promise<unknown> {
        const reply = original.apply(this, args)
        return currentContext() === undefined ? reply : reply.finally(awaitHandover)
      }
    })
  onModule('@redis/client', patch, 'dist/lib/client/commands-queue.js')
  return {}
}

function awaitHandover(): Promise<void> | undefined {
  const call = currentContext()?.call
  if (call === undefined) return undefined
  const { run } = call
  return new Promise((resolve) => {
    run.addStep(call, { kind: 'reply', isHandover: true, footprint: () => run.memoryOf(call), fire: () => resolve() })
    run.on('end', resolve)
  })
}
