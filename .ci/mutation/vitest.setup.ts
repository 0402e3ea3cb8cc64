import fc from 'fast-check'

// Any counterexample kills a mutant, so shrinking it would only take time.
fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true })
