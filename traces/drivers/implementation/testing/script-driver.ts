import { shellQuote } from '../../../../core/text/shell-quote.ts'

/**
 * Returns the command of an implementation driver that runs in Node.
 * @param answer the source of a function from an input line to the reply. It may keep state in the object `s`, which `start` replaces with
 * the model's initial state.
 * @param greeting fields to add to the first line
 */
export function scriptDriver(answer: string, greeting: object = {}): string {
  const source = `
    let s
    const answer = ${answer}
    console.error('script started')
    console.log(${JSON.stringify(JSON.stringify({ implementation: 1, name: 'script', ...greeting }))})
    require('node:readline').createInterface({ input: process.stdin }).on('line', (line) => {
      const input = JSON.parse(line)
      if (input.do === 'start') s = input.state
      console.log(JSON.stringify(answer(input)))
    })`
  return `${shellQuote(process.execPath)} -e ${shellQuote(source.replaceAll(/\s*\n\s*/g, ';').replaceAll('{;', '{'))}`
}
