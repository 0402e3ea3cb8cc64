/**
 * The `--config` option. It is folded into the model name as `Spec.tla#file.cfg`, so traces, queue jobs and printed commands need no
 * separate field for it.
 */
import { dirname, relative } from 'node:path'
import type { Command as Commander } from 'commander'
import { UserError } from '../../core/errors.ts'

/** Adds `--config` to a command. `model` states whether the command takes its model as the first argument or from `--model`, which takes precedence. */
export function addConfigOption(command: Commander, model: 'argument' | 'option'): Commander {
  return command
    .option('--config <file>', 'TLA+ configuration file (default: the .cfg file next to the specification)')
    .hook('preAction', () => {
      const { config, model: modelName } = command.opts<{ config?: string; model?: string }>()
      if (config === undefined) return
      if (model === 'argument' && modelName === undefined) command.processedArgs[0] = appendConfiguration(command.processedArgs[0], config)
      else if (modelName !== undefined) command.setOptionValue('model', appendConfiguration(modelName, config))
      else throw new UserError('bad-option', '--config requires a TLA+ specification; add --model with the .tla file')
    })
}

/** Returns `name#configuration`, with the configuration's path relative to the specification. */
function appendConfiguration(name: string | undefined, configuration: string): string {
  if (/\.tla#/i.test(name ?? '')) throw new UserError('bad-option', `${name} already includes a configuration; remove --config`)
  if (name === undefined || !/\.tla$/i.test(name))
    throw new UserError('bad-option', '--config applies only to TLA+ specifications (.tla files); remove it')
  return `${name}#${relative(dirname(name), configuration)}`
}
