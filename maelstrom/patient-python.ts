/**
 * Loaded by Python before a program under test, as its `sitecustomize`: `select` that is asked not to wait does wait, for 2 ms, unless there
 * is something to read. Programs that ask in a loop would each take a whole processor, and nodes that have something to do would wait.
 * The module of that name which the system has, if any, is loaded as ever.
 */
export const patientPython: string = `
import os, select, sys

def patient(real):
    return lambda r, w, x, timeout=None: real(r, w, x, 0.002 if timeout == 0 else timeout)

select.select = patient(select.select)

sys.path.remove(os.path.dirname(__file__))
this = sys.modules.pop('sitecustomize')
try:
    import sitecustomize
except ImportError:
    sys.modules['sitecustomize'] = this
`
