export {
  type TlaOptions,
  loadTla,
} from 'counterpoint/tla'
