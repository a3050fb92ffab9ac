// The trials as the coordinator sends them. Each update makes a new value, which shares the columns that stay the same.

import { type Revision, type TrialUpdate } from '../api/events'
import { queryString, sweepApiPath } from '../api/paths'
import { getBinaryColumnsWhenOnline } from '../api/requests'
import { type MetricKind, isMeasured, parseNumberOrNaN } from '../api/trials'
import { type Column } from './column'
import { stepName } from './labels'

export interface TrialData {
  sweep: string // or several, with commas
  rows: number
  columns: Column[]
  names: string[] // that expressions may use
  metrics?: { name: string; kind: MetricKind }[] // the most relevant first
  objective: string
  goal?: 'minimize' | 'maximize'
  revision: Revision // a new object for each response
  read_at: number
  commonStepColumn?: Column // the objective at a step that all trials reached, while the views compare them there
}

export async function loadTrialData(sweep: string, onProgress?: (fraction: number) => void): Promise<TrialData> {
  const { header, data } = await getBinaryColumnsWhenOnline<TrialData>(sweepApiPath(sweep) + '/columns', onProgress)
  const columns = header.columns.map((c, i): Column => {
    const values = data.subarray(i * header.rows, (i + 1) * header.rows)
    // A sweep divides the trials of several as a parameter does.
    if (c.of === 'trial' && c.name === 'sweep') return { ...c, values, of: 'parameter', role: 'tune' }
    const isMetric = c.of === 'metric' || c.of === 'at_best'
    return { ...c, values, kind: isMetric ? header.metrics?.find((m) => m.name === c.label)?.kind : undefined }
  })
  return { ...header, sweep, columns: columns.filter((c) => c.of !== 'at_best' || isMeasured(c)) }
}

// loadCommonStepColumn returns the objective at the last step that all trials have reached, if there is one.
export async function loadCommonStepColumn({ sweep, columns }: TrialData): Promise<Column | undefined> {
  const lastSteps = columns.find((c) => c.of === 'last_step')?.values ?? new Float64Array(0)
  const step = lastSteps.reduce((least, v) => (v < least ? v : least), Infinity)
  if (step === Infinity) return undefined
  const path = `${sweepApiPath(sweep)}/columns${queryString({ step })}`
  const { header, data } = await getBinaryColumnsWhenOnline<TrialData>(path)
  const column = header.columns[0]!
  return { ...column, title: `${column.title} at ${stepName()} ${step}`, values: data }
}

// rowOfIndex finds a trial of a single sweep, whose indices ascend. It returns -1 for a trial without a row.
export function rowOfIndex({ columns }: TrialData, index: number): number {
  const indices = columns[0]!.values
  return indices[index] === index ? index : indices.lastIndexOf(index)
}

// withUpdates returns the trials with the latest values of the stream. Only the coordinator adds columns and
// categories, so a value without one waits until the columns are loaded again.
export function withUpdates(data: TrialData, updates: Map<number, TrialUpdate>): TrialData {
  if (updates.size === 0) return data
  let rows = data.rows
  const updatedRows = [...updates].map(([index, update]) => {
    const row = rowOfIndex(data, index)
    return { row: row < 0 ? rows++ : row, update }
  })
  const columns = data.columns.map((column) => {
    const cells = updatedRows.map(({ row, update }) => ({ row, value: valueIn(update, column) ?? column.values[row] }))
    if (rows === data.rows && cells.every(({ row, value }) => Object.is(value, column.values[row]))) return column
    const values = new Float64Array(rows)
    values.set(column.values)
    for (const { row, value } of cells) values[row] = value ?? NaN
    return { ...column, values }
  })
  return { ...data, rows, columns }
}

export const hasNewCategory = ({ columns }: TrialData, update: TrialUpdate): boolean =>
  columns.some((column) => column.literals && column.name in update.cells && valueIn(update, column) === undefined)

function valueIn(update: TrialUpdate, { of, name, literals }: Column): number | undefined {
  if (of === 'kind' || of === 'eligible' || of === 'configuration') return update[of]
  const cell = update.cells[name]
  if (cell === undefined) return undefined
  if (!literals || cell === 'NaN') return parseNumberOrNaN(cell)
  const category = literals.findIndex((literal) => literal === cell || Number(literal) === cell)
  return category < 0 ? undefined : category
}
