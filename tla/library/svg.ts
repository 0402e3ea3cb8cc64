/** The module SVG. An element is a record with the fields `name`, `attrs`, `children` and `innerText`. */
import { orderDependent } from '../semantics/order-dependent.ts'
import { asSequence, integer, materialize, mergeFunctions } from '../values/operators.ts'
import type { ValueOrder } from '../values/order.ts'
import { type Operand, sequence, TlaEvaluationError, type TlaValue, textOf } from '../values/value.ts'
import { writeDataFile } from './data-files.ts'
import { accessingFiles } from './effects.ts'
import { outcomeOf } from './io.ts'
import { type BuiltinModule, createStubs, defineModule } from './module.ts'
import { floorDivide } from './numbers.ts'
import { asString, recordOf, valueAt } from './operands.ts'

const none = sequence([])

const createElement = (name: string, attrs: Operand, children: Operand = none, text: Operand = ''): TlaValue =>
  recordOf({ name, attrs: materialize(attrs), children: materialize(children), innerText: materialize(text) })

/** Adds coordinates to attributes, as strings. */
const withGeometry = (geometry: Readonly<Record<string, Operand>>, attrs: Operand): Operand =>
  mergeFunctions(recordOf(Object.fromEntries(Object.entries(geometry).map(([name, value]) => [name, textOf(value)]))), attrs)

function formatElement(order: ValueOrder, element: Operand): string {
  const name = asString(valueAt(element, 'name'))
  // A record field cannot contain a hyphen, so an underscore stands for one.
  const attrs = order
    .entriesOf(valueAt(element, 'attrs'))
    .map(([key, value]) => ` ${asString(key).replaceAll('_', '-')}='${asString(value)}'`)
  const text = asString(valueAt(element, 'innerText')).replaceAll('<<', '&lt;&lt;').replaceAll('>>', '&gt;&gt;')
  const children = asSequence(valueAt(element, 'children')).map((child) => formatElement(order, child))
  return `<${name}${attrs.join('')}>${text}${children.join('')}</${name}>`
}

export const svg: BuiltinModule = defineModule({
  operators: {
    Line: (x1: Operand, y1: Operand, x2: Operand, y2: Operand, attrs: Operand) =>
      createElement('line', withGeometry({ x1, y1, x2, y2 }, attrs)),
    Circle: (cx: Operand, cy: Operand, r: Operand, attrs: Operand) => createElement('circle', withGeometry({ cx, cy, r }, attrs)),
    Rect: (x: Operand, y: Operand, width: Operand, height: Operand, attrs: Operand) =>
      createElement('rect', withGeometry({ x, y, width, height }, attrs)),
    Text: (x: Operand, y: Operand, text: Operand, attrs: Operand) => createElement('text', withGeometry({ x, y }, attrs), none, text),
    Group: (children: Operand, attrs: Operand) => createElement('g', attrs, children),
    Svg: (children: Operand, attrs: Operand) => createElement('svg', attrs, children),
    SVGElemToString: orderDependent(formatElement),
    NodeOfRingNetwork: (cx: Operand, cy: Operand, radius: Operand, index: Operand, count: Operand) => {
      if (count === 0) throw new TlaEvaluationError('NodeOfRingNetwork needs at least one node')
      const angle = ((2 * Math.PI) / integer(count)) * integer(index)
      return recordOf({
        x: Math.trunc(integer(cx) + integer(radius) * Math.cos(angle)),
        y: Math.trunc(integer(cy) + integer(radius) * Math.sin(angle)),
      })
    },
    PointOnLine: (from: Operand, to: Operand, parts: Operand) => {
      const along = (axis: string): number =>
        integer(valueAt(from, axis)) + floorDivide(integer(valueAt(to, axis)) - integer(valueAt(from, axis)), parts)
      return recordOf({ x: along('x'), y: along('y') })
    },
    ...createStubs({ NodesOfDirectedMultiGraph: 3 }, 'place the nodes with NodeOfRingNetwork'),
  },
  optional: {
    operators: {
      SVGElem: (name: Operand, attrs: Operand, children: Operand, text: Operand) => createElement(asString(name), attrs, children, text),
      Image: (x: Operand, y: Operand, width: Operand, height: Operand, link: Operand, attrs: Operand) =>
        createElement('image', withGeometry({ x, y, width, height }, mergeFunctions(recordOf({ 'xlink:href': materialize(link) }), attrs))),
      SVGDoc: (child: Operand, x: Operand, y: Operand, width: Operand, height: Operand, attrs: Operand) => {
        const root = recordOf({
          xmlns: 'http://www.w3.org/2000/svg',
          'xmlns:xlink': 'http://www.w3.org/1999/xlink',
          viewBox: [x, y, width, height].map((number) => textOf(number)).join(' '),
        })
        return createElement('svg', mergeFunctions(root, attrs), sequence([materialize(child)]))
      },
      SVGSerialize: accessingFiles((order: ValueOrder, element: Operand, prefix: Operand, frame: Operand) => {
        writeDataFile(`${asString(prefix)}${String(integer(frame)).padStart(3, '0')}.svg`, formatElement(order, element), 'replace')
        return outcomeOf(0, '', '')
      }),
    },
  },
})
