/** The job of sidequest-node.js. */
import { Job } from '@sidequest/core'

export class Work extends Job {
  async run() {
    return 'done'
  }
}
