/** The start of a test file, to which the README's race example is appended. `seats.js` is the README's model. */
import { assertBreaks } from 'counterpoint/assert'
// biome-ignore lint/correctness/noUnusedImports: the appended example uses them
import { book, disconnect, resetSeats } from './bookings.js'
import seats from './seats.js'

afterAll(disconnect)

test('the model sells a seat twice', () => {
  assertBreaks(seats, 'notOversold')
})
