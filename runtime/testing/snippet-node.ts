/** A program for Maelstrom's preload. It reads the title of a snippet from each line, and prints the result. */
import { createInterface } from 'node:readline'
import { runSnippet } from './snippets.ts'

createInterface({ input: process.stdin }).on('line', (title) => {
  runSnippet(title).then(console.log, (error) => console.log(JSON.stringify(String(error))))
})
