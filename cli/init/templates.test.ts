import { runInNewContext } from 'node:vm'
import { transformSync } from 'rolldown/utils'
import { describe, expect, it } from 'vitest'
import { parseAst } from 'vitest/node'
import { detectProject, type ProjectSetup } from './project.ts'
import { createStarterFiles, loadTemplate, type Protocol, protocolBugs } from './templates.ts'

const project = detectProject(import.meta.dirname)

function formatSyntaxTree(source: string): string {
  return JSON.stringify(parseAst(source), (key, value) => (['start', 'end', 'raw'].includes(key) ? undefined : value), 1)
}

describe.each(Object.keys(protocolBugs) as Protocol[])('the template %s', (protocol) => {
  const template = loadTemplate(protocol)
  const createJavaScript = (setup: Partial<ProjectSetup>) => createStarterFiles({ ...project, isTypeScript: false, ...setup }, template)

  it('converts to the JavaScript that a compiler emits, and keeps its comments', () => {
    const { text } = createJavaScript({}).model
    expect(formatSyntaxTree(text)).toBe(formatSyntaxTree(transformSync('model.ts', template.model).code))
    expect(template.model.match(/(?:\/\/|\/\*\*|^ \*) .*/gm)?.filter((comment) => !text.includes(comment))).toEqual([])
  })

  it('loads as CommonJS for Jest', () => {
    const { model, test } = createJavaScript({ runner: 'jest', isModule: false })
    const module = { exports: {} }
    runInNewContext(model.text, { module, require: () => ({ defineModel: (spec: object) => spec }) })
    expect(module.exports).toMatchObject({ name: `my-${protocol}` })
    const required: string[] = []
    runInNewContext(test.text, { require: (name: string) => required.push(name), test: () => {} })
    expect(required).toEqual(['counterpoint', 'counterpoint/assert', `./${model.name}`])
  })

  it('tests the bug that init suggests', () => {
    expect(template.test).toContain(`bugs: ['${template.bug}']`)
  })

  it('passes no time limit to node:test', () => {
    expect(new Set(createJavaScript({ runner: 'node:test' }).test.text.match(/^\}.*/gm))).toEqual(new Set(['})']))
  })
})
