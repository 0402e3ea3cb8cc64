export {
  controlled,
  type RaceCalls,
  type RaceOptions,
  type RaceResults,
  type RaceSearchResult,
  RaceError,
  checkRaces,
} from 'counterpoint/races'
