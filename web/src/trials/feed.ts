// Follows the sweeps of a page. The columns are the truth, and are loaded again whenever they are behind the stream.
// Meanwhile, the stream's latest values of single trials cover them.

import { type ProgressUpdate, type RevisionUpdate, type TrialUpdate } from '../api/events'
import { sweepApiPath } from '../api/paths'
import { RefusedError, getJsonWhenOnline, withRetries } from '../api/requests'
import { type SweepDetails } from '../api/sweeps'
import { Throttle, delayBackgroundRequests } from '../api/throttle'
import { hasEnded } from '../api/trials'
import { type TrialData, hasNewCategory, loadTrialData, withUpdates } from './data'
import { setLabels } from './labels'
import { Trials } from './trials'

export interface SweepSnapshot {
  sweeps: SweepDetails[] // empty until they are loaded, and once one is removed
  data?: TrialData | undefined
  isBehind?: boolean // whether trials have started or ended since the columns were read
  loadedFraction?: number // of the first columns
  error?: string
}

// clearedFields removes the fields that a sweep no longer has when it runs again: updates do not mention them.
const clearedFields: Partial<SweepDetails> = {
  ended: undefined,
  out_of_time: undefined,
  reason: undefined,
  why: undefined,
  outage: undefined,
  planned: undefined,
  expected_end: undefined,
}

export class SweepFeed {
  private loaded: SweepSnapshot = { sweeps: [] }
  private latest: (RevisionUpdate & Partial<ProgressUpdate>) | undefined // of the stream, so newer than any response
  private endedTrials = new Map<number, TrialUpdate>() // which the columns may lack
  private hasReconnected = false
  private loading = new Throttle(() => this.load(), 500)
  // The stream lacks some values of running trials, such as the metrics that the sweep file does not list.
  private refreshing = new Throttle(async () => this.loading.schedule(), 5000)
  // Drawing a very large sweep takes long. Then the page pauses before it draws the next update.
  private publishing = new Throttle(() => this.publish(), 0, 'user')

  constructor(
    private names: string,
    private onSnapshot: (snapshot: SweepSnapshot) => void,
    private onRenamed: (names: string) => void,
  ) {}

  readonly reload = (): void => this.loading.hurry()

  readonly handlers = {
    again: (): void => {
      this.hasReconnected = true
      this.handlers.end()
    },
    end: (): void => {
      this.loaded = this.snapshot()
      this.latest = undefined
      this.endedTrials.clear()
      this.reload()
    },
    sweeps: (update: unknown): void => this.follow(update as RevisionUpdate),
    sweep: (data: unknown): void => {
      const update = data as ProgressUpdate
      delayBackgroundRequests(update.rest, update.ended)
      for (const { index } of update.ended ?? []) this.endedTrials.set(index, update.more![index]!)
      this.follow(update)
    },
  }

  stop(): void {
    for (const throttle of [this.loading, this.refreshing, this.publishing]) throttle.stop()
  }

  private follow(update: RevisionUpdate): void {
    const known = this.latest?.revision ?? this.loaded.data?.revision ?? update.revision
    const hasUserChanged =
      known.settings !== update.revision.settings || known.annotations !== update.revision.annotations
    this.latest = update
    if (hasUserChanged) this.reload()
    else if (!this.loading.isBusy) this.loadIfBehind()
    this.publishing.schedule()
  }

  private loadIfBehind(): void {
    const [{ data }, { latest }] = [this.loaded, this]
    if (!data || !latest) return
    if (this.isBehind(data) || this.endedTrials.size > 0) return this.loading.schedule()
    if ((latest.reported_at ?? 0) <= data.read_at) return
    const isKnown = (metric: string) => data.columns.some((c) => c.of === 'metric' && c.label === metric)
    const hasNewMetric = latest.running?.some((trial) => !Object.keys(trial.metrics).every(isKnown))
    if (hasNewMetric || this.runningTrials.some(([, update]) => hasNewCategory(data, update))) this.loading.schedule()
    else this.refreshing.schedule()
  }

  private async load(): Promise<void> {
    const [old, hasReconnected] = [this.loaded.data, this.hasReconnected]
    this.hasReconnected = false
    const change = (changes: Partial<SweepSnapshot>) => {
      this.loaded = { ...this.loaded, ...changes }
      this.publishing.hurry()
    }
    const known = this.loaded.sweeps
    const names = known.length > 0 ? known.map((s) => s.id) : [...new Set(this.names.split(','))]
    const loadBoth = async () => {
      const sweeps = await Promise.all(names.map((name) => getJsonWhenOnline<SweepDetails>(sweepApiPath(name))))
      if (known.some((s, i) => s.name !== sweeps[i]!.name)) return this.onRenamed(sweeps.map((s) => s.name).join())
      setLabels(Object.assign({}, ...sweeps.map((s) => s.labels)), sweeps)
      if (!old) change({ sweeps })
      // A million trials take seconds, and the new stream will say whether they have changed.
      const mayStay = old && hasReconnected && sweeps.every((s) => s.alive && s.ended) && !this.isBehind(old)
      const onProgress = old ? undefined : (loadedFraction: number) => change({ loadedFraction })
      const data = mayStay ? old : await loadTrialData(sweeps.map((s) => s.name).join(), onProgress)
      this.forgetIncludedTrials(data)
      change({ sweeps, data, error: '' })
      this.loadIfBehind()
    }
    try {
      await (old ? withRetries(loadBoth) : loadBoth()) // the user waits for the first
    } catch (e) {
      const { message: error } = e as Error
      const status = e instanceof RefusedError ? e.status : 503
      if (status === 404) change({ sweeps: [], data: undefined, error })
      else if (!old || status !== 503) change({ error }) // otherwise the page reports the lost connection
      if (status === 404 && known.length > 0) this.reload() // another sweep may have the name now
    }
  }

  private isBehind(data: TrialData): boolean {
    return this.latest !== undefined && JSON.stringify(this.latest.revision) !== JSON.stringify(data.revision)
  }

  // forgetIncludedTrials drops the ended trials that the columns have, too. Busy sweeps never have the same revision.
  private forgetIncludedTrials(data: TrialData): void {
    const trials = new Trials(data)
    for (const [index, { cells }] of this.endedTrials) {
      const row = trials.rowOfTrial(index)
      const extraAttempts = trials.column('attempts').values[row]! - Number(cells.attempts)
      const hasSameEnd = extraAttempts === 0 && hasEnded(trials.textOf(trials.column('state'), row))
      if (hasSameEnd || extraAttempts > 0 || (extraAttempts === 0 && !this.isBehind(data)))
        this.endedTrials.delete(index)
    }
  }

  private get runningTrials(): [index: number, TrialUpdate][] {
    const { running = [], more } = this.latest ?? {}
    return more ? running.map(({ index }) => [index, more[index]!]) : []
  }

  private snapshot(): SweepSnapshot {
    const [{ sweeps, data }, { latest }] = [this.loaded, this]

    // After an edit, the stream's values may be those of another objective.
    const isSameFile = latest?.revision.settings === data?.revision.settings
    const updates = new Map([...this.endedTrials, ...this.runningTrials])
    return {
      ...this.loaded,
      sweeps: sweeps.map((s) =>
        latest?.sweep ? { ...s, ...clearedFields, ...latest.sweep, warnings: latest.warnings! } : s,
      ),
      data: data && isSameFile ? withUpdates(data, updates) : data,
      isBehind: latest !== undefined && latest.revision.progress !== data?.revision.progress,
    }
  }

  private async publish(): Promise<void> {
    this.onSnapshot(this.snapshot())
    if (!document.hidden) await new Promise((drawn) => setTimeout(drawn))
  }
}
