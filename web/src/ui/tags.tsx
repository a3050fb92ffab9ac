// The user's annotations of trials: a star, tags and a note. The star is a tag, too.

import { useState } from 'preact/hooks'
import { decodeTrialNumber, sweepApiPath } from '../api/paths'
import { postAndDispatchChanged } from '../api/requests'
import { type TrialRow } from '../api/trials'
import { ErrorMessage } from './components'

const starTag = 'star'

export const isStarred = (tags: string[]): boolean => tags.includes(starTag)

// StarButton shows whether a trial is starred. A click changes that, if onChange is given. It is called once the new
// tags are recorded.
export function StarButton({
  sweep,
  index,
  tags,
  onChange,
}: {
  sweep: string
  index: number
  tags: string[]
  onChange: ((index: number, tags: string[]) => void) | undefined
}) {
  const on = isStarred(tags)
  if (!onChange)
    return on ? (
      <span class="star" title="starred">
        ★
      </span>
    ) : null
  const toggleStar = (e: Event) => {
    e.stopPropagation() // a click on a row selects the trial
    const now = on ? tags.filter((t) => t !== starTag) : [...tags, starTag].sort()
    const trial = decodeTrialNumber(sweep, index)
    postAndDispatchChanged(`${sweepApiPath(trial.sweep)}/tag`, {
      indices: [trial.index],
      [on ? 'remove' : 'add']: [starTag],
    }).then(
      () => onChange(index, now),
      (e: Error) => alert(e.message),
    )
  }
  return (
    <button class="star" aria-pressed={on} aria-label={`star of trial ${index}`} onClick={toggleStar}>
      {on ? '★' : '☆'}
    </button>
  )
}

// TagsAndNoteForm shows the tags and the note of a trial, and edits them if onSaved is given.
export function TagsAndNoteForm({
  sweep,
  trial,
  onSaved,
}: {
  sweep: string
  trial: TrialRow
  onSaved: (() => Promise<unknown>) | undefined
}) {
  const [draft, setDraft] = useState<{ tags: string; note: string } | null>(null) // null while nothing is edited
  const [error, setError] = useState('')
  const old = trial.tags ?? []
  const shown = draft ?? { tags: old.join(' '), note: trial.note ?? '' }
  if (!onSaved)
    return shown.tags || shown.note ? <p class="about">{[shown.tags, shown.note].filter(Boolean).join(' – ')}</p> : null
  const save = async (e: Event) => {
    e.preventDefault()
    const tags = shown.tags.split(/[\s,]+/).filter(Boolean)
    try {
      await postAndDispatchChanged(`${sweepApiPath(sweep)}/tag`, {
        indices: [trial.index],
        add: tags,
        remove: old.filter((t) => !tags.includes(t)),
        note: shown.note,
      })
      await onSaved()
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
      {error && <ErrorMessage error={error} />}
    </form>
  )
}
