/** Returns the installed package that contains a file. Links are resolved, so the packages of a workspace belong to the project. */
export function findPackageName(file: string): string | undefined {
  return /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)\//.exec(file.replaceAll('\\', '/'))?.[1]
}
