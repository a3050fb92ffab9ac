// What people note about trials: a star, tags and a text. The star is a tag, too.

import { useState } from 'preact/hooks'
import { type Row, post, sweepPath, trialOf } from './api'
import { Problem } from './parts'

const star = 'star'

export const starred = (tags: string[]): boolean => tags.includes(star)

// Star shows whether a trial starred. A click changes that, if change is given. It is called once the new tags are recorded.
export function Star({
  sweep,
  index,
  tags,
  change,
}: {
  sweep: string
  index: number
  tags: string[]
  change: ((index: number, tags: string[]) => void) | undefined
}) {
  const on = starred(tags)
  if (!change)
    return on ? (
      <span class="star" title="starred">
        ★
      </span>
    ) : null
  const click = (e: Event) => {
    e.stopPropagation() // a click on a row selects the trial
    const now = on ? tags.filter((t) => t !== star) : [...tags, star].sort()
    const trial = trialOf(sweep, index)
    post(`${sweepPath(trial.sweep)}/tag`, { indices: [trial.index], [on ? 'remove' : 'add']: [star] }).then(
      () => change(index, now),
      (e: Error) => alert(e.message),
    )
  }
  return (
    <button class="star" aria-pressed={on} aria-label={`star of trial ${index}`} onClick={click}>
      {on ? '★' : '☆'}
    </button>
  )
}

// Marks shows the tags and the note of a trial, and edits them if changed is given.
export function Marks({
  sweep,
  trial,
  changed,
}: {
  sweep: string
  trial: Row
  changed: (() => Promise<unknown>) | undefined
}) {
  const [draft, setDraft] = useState<{ tags: string; note: string } | null>(null) // null while nothing is edited
  const [error, setError] = useState('')
  const old = trial.tags ?? []
  const shown = draft ?? { tags: old.join(' '), note: trial.note ?? '' }
  if (!changed)
    return shown.tags || shown.note ? <p class="about">{[shown.tags, shown.note].filter(Boolean).join(' – ')}</p> : null
  const save = async (e: Event) => {
    e.preventDefault()
    const tags = shown.tags.split(/[\s,]+/).filter(Boolean)
    try {
      await post(`${sweepPath(sweep)}/tag`, {
        indices: [trial.index],
        add: tags,
        remove: old.filter((t) => !tags.includes(t)),
        note: shown.note,
      })
      await changed()
      setDraft(null)
      setError('')
    } catch (e) {
      setError((e as Error).message)
    }
  }
  return (
    <form class="marks" onSubmit={(e) => void save(e)}>
      <label>
        Tags{' '}
        <input type="text" value={shown.tags} onInput={(e) => setDraft({ ...shown, tags: e.currentTarget.value })} />
      </label>
      <label>
        Note{' '}
        <input
          type="text"
          class="long"
          value={shown.note}
          onInput={(e) => setDraft({ ...shown, note: e.currentTarget.value })}
        />
      </label>
      {draft && <button class="main">Save</button>}
      {error && <Problem error={error} />}
    </form>
  )
}
