// The user's annotations of trials: a star, tags and a note. The star is a tag, too.

import { useState } from 'preact/hooks'
import { decodeTrialNumber, sweepApiPath } from '../api/paths'
import { RefusedError, postAndDispatchChanged } from '../api/requests'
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

// Draft is the text of a field that the user has edited, and the text that the edit began with.
interface Draft {
  original: string
  text: string
}

function edit(draft: Draft | null, stored: string, text: string): Draft | null {
  return text === stored ? null : { original: draft?.original ?? stored, text }
}

const splitTags = (text = ''): string[] => text.split(/[\s,]+/).filter(Boolean)

// TagsAndNoteForm shows the tags and the note of a trial, and edits them if reload is given. It sends only what the
// user has changed, so that it keeps the changes of other tabs.
export function TagsAndNoteForm({
  sweep,
  trial,
  reload,
}: {
  sweep: string
  trial: TrialRow
  reload: (() => Promise<unknown>) | undefined
}) {
  const [tags, setTags] = useState<Draft | null>(null)
  const [note, setNote] = useState<Draft | null>(null)
  const [error, setError] = useState('')
  const storedTags = (trial.tags ?? []).join(' ')
  const storedNote = trial.note ?? ''
  if (!reload)
    return storedTags || storedNote ? <p class="about">{[storedTags, storedNote].filter(Boolean).join(' – ')}</p> : null
  const save = async (previousNote: string | undefined) => {
    const [before, after] = [splitTags(tags?.original), splitTags(tags?.text)]
    const add = after.filter((t) => !before.includes(t))
    const remove = before.filter((t) => !after.includes(t))
    const change = { indices: [trial.index], add, remove, note: note?.text, previous_note: previousNote }
    setError('')
    try {
      if (note || add.length + remove.length > 0) await postAndDispatchChanged(`${sweepApiPath(sweep)}/tag`, change)
      await reload()
      setTags(null)
      setNote(null)
    } catch (e) {
      const isConflict = e instanceof RefusedError && e.status === 409
      if (isConflict) await reload() // the form then shows the other note
      setError(isConflict ? 'Nothing was saved.' : (e as Error).message)
    }
  }
  const hasConflict = note && storedNote !== note.original && storedNote !== note.text
  const discardNote = () => {
    setNote(null)
    setError('')
  }
  return (
    <form
      class="marks"
      onSubmit={(e) => {
        e.preventDefault()
        void save(note?.original)
      }}
    >
      <label>
        Tags{' '}
        <input
          type="text"
          value={tags?.text ?? storedTags}
          onInput={(e) => setTags(edit(tags, storedTags, e.currentTarget.value))}
        />
      </label>
      <label>
        Note{' '}
        <input
          type="text"
          class="long"
          value={note?.text ?? storedNote}
          onInput={(e) => setNote(edit(note, storedNote, e.currentTarget.value))}
        />
      </label>
      {hasConflict ? (
        <p class="about warning" role="alert">
          While you were editing, the note was {storedNote ? `changed to “${storedNote}”` : 'deleted'}.{' '}
          <button type="button" onClick={() => void save(storedNote)}>
            Save my note
          </button>{' '}
          <button type="button" onClick={discardNote}>
            Discard my note
          </button>
        </p>
      ) : (
        (tags || note) && <button class="main">Save</button>
      )}
      {error && <ErrorMessage error={error} />}
    </form>
  )
}
