import options from './campaign.mjs'

export default { ...options, faults: [] }
