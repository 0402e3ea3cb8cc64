/** Loads the models that `counterpoint init --from` writes. */
import type { Model } from '../../../checker/index.ts'

/** The import is dynamic because the models import the package by its name, which only the test runner can resolve. */
export async function loadStarter(protocol: string): Promise<Model> {
  return (await import(`../../../examples/protocols/${protocol}-model.ts`)).default
}
