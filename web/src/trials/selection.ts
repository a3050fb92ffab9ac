// The row under the pointer, and the selected trials. They change with every move, so they are no part of the model, and
// figures draw them on a layer of their own.
export class TrialSelection {
  hover = -1
  trials: ReadonlySet<number> = new Set()
  private listeners = new Set<() => void>()

  subscribe(listener: () => void): () => void {
    this.listeners.add(listener)
    return () => this.listeners.delete(listener)
  }

  setHover(row: number): void {
    if (row === this.hover) return
    this.hover = row
    for (const listener of this.listeners) listener()
  }

  select(trials: number[]): void {
    this.trials = new Set(trials)
    for (const listener of this.listeners) listener()
  }

  toggle(trial: number): void {
    this.select(this.trials.has(trial) ? [...this.trials].filter((t) => t !== trial) : [...this.trials, trial])
  }
}
