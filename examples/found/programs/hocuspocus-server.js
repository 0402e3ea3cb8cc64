import { Hocuspocus } from '@hocuspocus/server'

await new Hocuspocus({ port: 1234, quiet: true }).listen()
