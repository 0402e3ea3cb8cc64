/**
 * A `sitecustomize` module for Python nodes. It gives non-blocking `select` calls a timeout of 2 ms, because nodes that busy-poll would
 * each occupy a core and starve the others. It then loads the system's own `sitecustomize`, if there is one.
 */
export const pythonSiteCustomize: string = `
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
