/** A web server whose sessions are in PostgreSQL. Sequelize sends its reads to a replica. */
import { createServer } from 'node:http'
import session from 'express-session'
import { Sequelize } from 'sequelize'

const { default: connect } = await import(process.env.PACKAGE)
const replication = { write: { host: 'db', username: 'app' }, read: [{ host: 'replica', username: 'app' }] }
const db = new Sequelize({ database: 'app', dialect: 'postgres', logging: false, replication })
const Store = connect(session.Store)
const loadSession = session({ secret: 'secret', resave: false, saveUninitialized: false, store: new Store({ db }) })

createServer((request, response) => {
  const answer = (error) => response.writeHead(error ? 500 : 200).end(request.session?.user)
  loadSession(request, response, (error) => {
    if (error || request.method === 'GET') return answer(error)
    request.session.user = request.url.slice(1)
    request.session.save(answer)
  })
}).listen(3000)
