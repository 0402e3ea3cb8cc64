/** `counterpoint init`: adds a first model and its test to a project. It creates files, and never changes one. */
import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join, relative, resolve, sep } from 'node:path'
import { Option } from 'commander'
import { thrownText, UserError } from '../../core/errors.ts'
import { shellQuote } from '../../core/text/shell-quote.ts'
import { visible } from '../../core/text/text.ts'
import { detectProject, type ProjectSetup } from '../init/project.ts'
import { createStarterFiles, loadTemplate, type Protocol, protocolBugs, type StarterFile } from '../init/templates.ts'
import { exitStatus } from '../io.ts'
import { packageFolder } from '../package.ts'
import type { Command } from './command.ts'

const newManifest: StarterFile = {
  name: 'package.json',
  text: `${JSON.stringify({ private: true, type: 'module', scripts: { test: 'node --test' } }, null, 2)}\n`,
}

export const defineInit: Command = (command, io, end) => {
  command
    .addOption(new Option('--from <protocol>', 'start from a single-file model of this protocol').choices(Object.keys(protocolBugs)))
    .addHelpText('after', '\nExamples:\n  counterpoint init\n  counterpoint init specs --from raft')
  command.action((given: string = '.', options: { readonly from?: Protocol }) => {
    const requested = resolve(io.cwd, given)
    if (existsSync(requested) && !statSync(requested).isDirectory())
      throw new UserError('bad-file', `${given}: not a directory; give the directory for the new files`)
    const project = detectProject(requested)
    const template = loadTemplate(options.from)
    const { model, test } = createStarterFiles(project, template)
    const files = [...(project.root === null ? [newManifest] : []), model, test]
    const displayPath = (name: string): string => relative(io.cwd, join(project.directory, name))
    // A file with another extension counts too, because the test's import could resolve to it.
    const isStarterFile = (name: string): boolean => name.replace(/(\.test|\.spec)?\.[cm]?[jt]s$/, '.ts') === `${template.name}.ts`
    const existing = existsSync(project.directory) ? readdirSync(project.directory).find(isStarterFile) : undefined
    if (existing !== undefined)
      throw new UserError('bad-file', `${displayPath(existing)} already exists; rename it, or give another directory`)
    for (const { name, text } of files) {
      try {
        mkdirSync(project.directory, { recursive: true })
        writeFileSync(join(project.directory, name), text, { flag: 'wx' })
      } catch (error) {
        throw new UserError('bad-file', `${displayPath(name)}: cannot create the file (${thrownText(error)}); give another directory`)
      }
      io.stdout.write(`created ${visible(displayPath(name))}\n`)
    }
    io.stdout.write(formatNextSteps(project, model.name, test.name, template.bug, io.cwd))
    end(exitStatus.holds)
  })
}

/** The commands run in the project's root, where the test runner finds its configuration. */
function formatNextSteps(project: ProjectSetup, model: string, test: string, bug: string, cwd: string): string {
  const { directory, runner, isTypeScript, dependencies, installCommand, hasCounterpoint } = project
  const root = project.root ?? directory
  const quotePath = (from: string, to: string): string => shellQuote(relative(from, to).split(sep).join('/').replace(/^-/, './-'))
  const missing = runner === 'node:test' && isTypeScript ? ['tsx', '@types/node'].filter((name) => !dependencies.has(name)) : []
  const preparation = [
    ...(root === resolve(cwd) ? [] : [`cd ${quotePath(cwd, root)}`]),
    // The running copy is already built, and may lack the tools that its build script needs.
    ...(hasCounterpoint ? [] : [`${installCommand} --ignore-scripts ${shellQuote(packageFolder())}`]),
    ...(missing.length === 0 ? [] : [`${installCommand} ${missing.join(' ')}`]),
  ]
  const check = `npx counterpoint check ${quotePath(root, join(directory, model))}`
  const steps: readonly (readonly [title: string, commands: readonly string[]])[] = [
    ['First:', preparation],
    ['Check the model, then enable its known bug to see a counterexample:', [check, `${check} --bug ${bug}`]],
    ['Run its test:', [`${chooseTestCommand(project)} ${quotePath(root, join(directory, test))}`]],
    ['Check it again whenever you save:', [`${check} --watch`]],
  ]
  return steps.map(([title, commands]) => (commands.length === 0 ? '' : `\n${[title, ...commands].join('\n  ')}\n`)).join('')
}

function chooseTestCommand({ runner, isTypeScript, isModule, testScript }: ProjectSetup): string {
  if (runner === 'vitest') return 'npx vitest run'
  if (runner === 'node:test') return isTypeScript ? 'node --import tsx --test' : 'node --test'
  // The script may pass options that Jest needs in this project.
  if (/\bjest\b[^&|;]*$/.test(testScript)) return 'npm test --'
  return isModule ? 'NODE_OPTIONS=--experimental-vm-modules npx jest' : 'npx jest'
}
