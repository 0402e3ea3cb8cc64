/** The modules IOUtils and CSV. */

import { existsSync } from 'node:fs'
import { asSequence, integer, isTrue, requireSafeInteger } from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { functionOf, LazyFunction, type Operand, sequence, setOf, TlaEvaluationError, type TlaValue, textOf } from '../values/value.ts'
import { readDataFile, writeDataFile } from './data-files.ts'
import { accessingFiles } from './effects.ts'
import { formatJsonLines, readJsonLines } from './json.ts'
import { asymmetric, type BuiltinModule, createStubs, defineModule } from './module.ts'
import { asString, recordOf, valueAt } from './operands.ts'

/** Returns the format in the options of `Serialize` or `Deserialize`, after checking the character set. */
function formatIn(options: Operand): 'TXT' | 'NDJSON' {
  const [format, charset] = [valueAt(options, 'format'), valueAt(options, 'charset')]
  if (!/^utf-?8$/i.test(asString(charset))) throw new TlaEvaluationError(`the charset ${textOf(charset)} is not supported; use "UTF-8"`)
  if (format === 'TXT' || format === 'NDJSON') return format
  throw new TlaEvaluationError(`the format ${textOf(format)} is not supported; use "TXT" or "NDJSON"`)
}

const openOptions: readonly string[] = ['WRITE', 'CREATE', 'CREATE_NEW', 'TRUNCATE_EXISTING', 'APPEND']

export const outcomeOf = (exitValue: number, stdout: string, stderr: string): TlaValue => recordOf({ exitValue, stdout, stderr })

function serialize(order: ValueOrder, value: Operand, path: Operand, options: Operand): TlaValue {
  const [format, file] = [formatIn(options), asString(path)]
  const flags = asSequence(valueAt(options, 'openOptions')).map(asString)
  const unknown = flags.find((flag) => !openOptions.includes(flag))
  if (unknown !== undefined) throw new TlaEvaluationError(`the open option "${unknown}" is not supported; use ${openOptions.join(', ')}`)
  if (flags.includes('CREATE_NEW') && existsSync(file)) throw new TlaEvaluationError(`${file} already exists, but CREATE_NEW was given`)
  writeDataFile(file, format === 'TXT' ? asString(value) : formatJsonLines(order, value), flags.includes('APPEND') ? 'append' : 'replace')
  return format === 'TXT' ? outcomeOf(0, 'Finish writing to the file with success!', '') : true
}

function deserialize(path: Operand, options: Operand): TlaValue {
  if (formatIn(options) === 'NDJSON') return readJsonLines(path)
  const file = asString(path)
  try {
    return outcomeOf(0, readDataFile(file), '')
  } catch (error) {
    // The module reports a failure in its result.
    return outcomeOf(1, '', (error as Error).message)
  }
}

export const ioUtils: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    // A lazy function is printed without its values, so an error message does not reveal them.
    IOEnv: asymmetric(() => new LazyFunction(setOf(Object.keys(process.env)), (name) => process.env[name as string] ?? '')),
    atoi: (text: Operand) => {
      if (typeof text === 'string' && /^[-+]?\d+$/.test(text)) return requireSafeInteger(Number(text))
      throw new TlaEvaluationError(`${textOf(text)} is not an integer`)
    },
    Serialize: accessingFiles(serialize),
    Deserialize: deserialize,
    ...createStubs({ IOSerialize: 3, IODeserialize: 2 }, "its files are in TLC's binary format, so use the module Json instead"),
    ...createStubs(
      { IOExec: 1, IOEnvExec: 2, IOExecTemplate: 2, IOEnvExecTemplate: 3 },
      'run the command before the check, and read its output with JsonDeserialize',
    ),
  },
  optional: { operators: { zeroPadN: (n: Operand, width: Operand) => String(integer(n)).padStart(integer(width), '0') } },
})

/** Fills in `%s`, `%2$s`, `%n` and `%%`, as Java's `String.format` does. */
function fillTemplate(template: string, values: readonly string[]): string {
  let next = 0
  return template.replace(/%(?:(\d+)\$)?(.?)/g, (placeholder, position: string | undefined, conversion: string) => {
    if (conversion === '%' || conversion === 'n') return conversion === 'n' ? '\n' : '%'
    if (conversion !== 's') throw new TlaEvaluationError(`the placeholder ${placeholder} is not supported; use %s or %1$s`)
    const value = values[position === undefined ? next++ : Number(position) - 1]
    if (value === undefined) throw new TlaEvaluationError(`the placeholder ${placeholder} in ${textOf(template)} has no value`)
    return value
  })
}

function appendLines(path: Operand, lines: readonly string[]): boolean {
  writeDataFile(asString(path), lines.map((line) => `${line}\n`).join(''), 'append')
  return true
}

/** Reads the lines of a file. As in the module, a missing file has no lines. */
function readLines(path: Operand): string[] {
  const text = existsSync(asString(path)) ? readDataFile(asString(path)) : ''
  return text === '' ? [] : text.replace(/\n$/, '').split('\n')
}

export const csv: BuiltinModule = defineModule({
  overridesFile: true,
  operators: {
    CSVWrite: accessingFiles((order: ValueOrder, template: Operand, values: Operand, path: Operand) =>
      appendLines(path, [
        fillTemplate(
          asString(template),
          asSequence(values).map((value) => order.textOf(value)),
        ),
      ]),
    ),
    CSVWriteRecord: accessingFiles((order: ValueOrder, record: Operand, delimiter: Operand, hasHeader: Operand, path: Operand) => {
      const fields = order.entriesOf(record)
      const header = isTrue(hasHeader) ? [fields.map(([name]) => asString(name))] : []
      const rows = [...header, fields.map(([, value]) => order.textOf(value))]
      return appendLines(
        path,
        rows.map((cells) => cells.join(asString(delimiter))),
      )
    }),
    CSVRead: (columns: Operand, delimiter: Operand, path: Operand) => {
      const names = asSequence(columns)
      return sequence(
        readLines(path).map((line, row) => {
          const cells = line.split(asString(delimiter))
          if (cells.length < names.length)
            throw new TlaEvaluationError(`${asString(path)}:${row + 1}: expected ${names.length} columns, found ${cells.length}`)
          return functionOf(names.map((name, i) => [name, cells[i] as string]))
        }),
      )
    },
    CSVRecords: accessingFiles((_: ValueOrder, path: Operand) => readLines(path).length),
  },
})
