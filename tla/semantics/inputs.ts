/** Reads the operands of compiled expressions. Most are constants or locals, and an indirect call costs more than reading those. */
import { materialize } from '../values/operators.ts'
import { areSame, type Operand, type TlaValue } from '../values/value.ts'
import { noLocals } from './code.ts'
import type { TlaMachine } from './machine.ts'
import type { Code } from './scope.ts'

export class OperandReader {
  /** The value of a constant, once it has been evaluated. */
  #constant: Operand | undefined = undefined
  /** The slot of a local, or -1. */
  readonly #slot: number
  readonly #locals: TlaMachine['locals']
  readonly #run: () => Operand

  constructor({ locals }: TlaMachine, code: Code) {
    const { run } = code
    this.#locals = locals
    this.#slot = run.slot ?? -1
    this.#run = isConstant(code)
      ? () => {
          this.#constant = run()
          return this.#constant
        }
      : run
  }

  read(): Operand {
    return (this.#slot < 0 ? this.#constant : (this.#locals[this.#slot] as Operand | undefined)) ?? this.#run()
  }
}

export function isConstant({ level, from }: Code): boolean {
  return level === 0 && from === noLocals
}

export function readersOf(machine: TlaMachine, codes: readonly Code[]): readonly OperandReader[] {
  return codes.map((code) => new OperandReader(machine, code))
}

/** Evaluates operands from left to right, into a new array. */
export function readOperands(readers: readonly OperandReader[]): Operand[] {
  const values = new Array<Operand>(readers.length)
  for (let i = 0; i < readers.length; i++) values[i] = (readers[i] as OperandReader).read()
  return values
}

/** Like `readOperands`, but enumerates lazy values. */
export function readValues(readers: readonly OperandReader[]): TlaValue[] {
  const values = new Array<TlaValue>(readers.length)
  for (let i = 0; i < readers.length; i++) values[i] = materialize((readers[i] as OperandReader).read())
  return values
}

/** Calls `build` only if an operand differs from the previous run. A lazy set that is reused keeps its elements and cached tests. */
export function rebuildOnChange(readers: readonly OperandReader[], build: (operands: readonly Operand[]) => Operand): () => Operand {
  let last: { readonly operands: readonly Operand[]; readonly result: Operand } | null = null
  return () => {
    const operands = readOperands(readers)
    if (last === null || !areSame(last.operands, operands)) last = { operands, result: build(operands) }
    return last.result
  }
}
