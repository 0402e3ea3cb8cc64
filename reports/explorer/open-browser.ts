import { spawn } from 'node:child_process'

/** Opens a URL in the default browser. Resolves to true once the launcher has started, without waiting for its result. */
export function openBrowser(url: string, platform: string = process.platform): Promise<boolean> {
  const [program, ...before] = platform === 'darwin' ? ['open'] : platform === 'win32' ? ['cmd', '/c', 'start', ''] : ['xdg-open']
  return new Promise((resolve) => {
    const child = spawn(program as string, [...before, url], { detached: true, stdio: 'ignore' })
    child.once('error', () => resolve(false))
    child.once('spawn', () => {
      child.unref()
      resolve(true)
    })
  })
}
