/** Reports the real files that programs use, which a campaign compares between its workers. */
import { runAsNode } from './sandbox/context.ts'

/** Each listener is called outside any node, when a file is read as code or as data. */
export const fileReadListeners: ((path: string, kind: 'code' | 'data') => void)[] = []

export function reportFileRead(path: string, kind: 'code' | 'data'): void {
  for (const listener of fileReadListeners) runAsNode(undefined, () => listener(path, kind))
}
