// The addresses of sweeps, trials and artifacts, in the API and among the pages.

import { type Artifact } from './trials'
import { withUrlPrefix } from './urlprefix'

export const sweepApiPath = (sweepNameOrId: string): string => '/api/sweeps/' + encodeURIComponent(sweepNameOrId)

// A page may show several sweeps. Then its sweep is a list of their names with commas, and the number of a trial
// encodes the position of its sweep in the list beside its index. On the page of one sweep, the number is the index.
const sweepIndexStride = 2 ** 40
export const encodeTrialNumber = (sweepPosition: number, trialIndex: number): number =>
  sweepPosition * sweepIndexStride + trialIndex
export const decodeTrialNumber = (sweepNames: string, trialNumber: number): { sweep: string; index: number } => ({
  sweep: sweepNames.split(',')[Math.floor(trialNumber / sweepIndexStride)]!,
  index: trialNumber % sweepIndexStride,
})
export const isMultiSweep = (sweepNames: string): boolean => sweepNames.includes(',')

// trialPagePath is the page of a trial, and trialLabel its name there.
export function trialPagePath(sweepNames: string, encodedTrialNumber: number): string {
  const { sweep, index } = decodeTrialNumber(sweepNames, encodedTrialNumber)
  return `/sweep/${encodeURIComponent(sweep)}/${index}`
}
export function trialLabel(sweepNames: string, encodedTrialNumber: number): string {
  const { sweep, index } = decodeTrialNumber(sweepNames, encodedTrialNumber)
  return isMultiSweep(sweepNames) ? `${sweep} ${index}` : `trial ${index}`
}

export const artifactUrl = (sweep: string, artifact: Artifact): string =>
  withUrlPrefix(
    `${sweepApiPath(sweep)}/artifacts/${artifact.index}/${artifact.name.split('/').map(encodeURIComponent).join('/')}?saved=${encodeURIComponent(artifact.saved)}`,
  )

export const queryString = (values: Record<string, string | number | undefined>): string => {
  const p = new URLSearchParams()
  for (const [k, v] of Object.entries(values)) if (v !== undefined && v !== '') p.set(k, String(v))
  const s = p.toString()
  return s && '?' + s
}
