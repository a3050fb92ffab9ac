// The sweep file, and its editor.

import { useState } from 'preact/hooks'
import { sweepApiPath } from '../api/paths'
import { postAndDispatchChanged, userMayChangeSweepOf } from '../api/requests'
import { type EditResult, type SweepDetails } from '../api/sweeps'
import { useThrottledRequest } from '../api/throttle'
import { ErrorMessage } from '../ui/components'
import { PageControls, TextWithCode } from '../ui/textwithcode'
import { sweepControls } from './sweepactions'

// SweepFileEditor shows the sweep file. It can be edited while the sweep runs, for example to widen a range or change
// the priority.
export function SweepFileEditor({ sweep, onSaved }: { sweep: SweepDetails; onSaved(): void }) {
  const same = sweep.parameters.filter((p) => !p.varies)
  const [text, setText] = useState<string | null>(null) // while it is edited
  // The version of the file that text is based on, so that another user's edit is not overwritten.
  const [edition, setEdition] = useState(0)
  const [preview, setEditResult] = useState<EditResult | null>(null)
  const [error, setError] = useState('')
  const hasConflict = sweep.edition > edition
  const editResult = hasConflict ? null : preview // it describes the previous version
  const edit = (isPreview: boolean) =>
    postAndDispatchChanged<EditResult>(`${sweepApiPath(sweep.id)}/edit`, {
      source: text,
      version: edition,
      preview: isPreview,
    }).then((e) => {
      setEditResult(e)
      setError('')
      return e
    })
  useThrottledRequest(
    () => (text === null || hasConflict ? Promise.resolve() : edit(true).catch((e: Error) => setError(e.message))),
    [text, edition],
    400,
    'user',
  )
  const save = () =>
    edit(false).then(
      (e) => {
        if (e.mistakes.length > 0) return
        setText(null)
        onSaved()
      },
      (e: Error) => setError(e.message),
    )
  return (
    <section class="source">
      {same.length > 0 && (
        <p class="quiet">Constant in all trials: {same.map((p) => `${p.name} = ${p.values}`).join(', ')}</p>
      )}
      <details>
        <summary>{sweep.file || 'Sweep file'}</summary>
        {text === null ? (
          <>
            <pre>{sweep.source}</pre>
            {sweep.alive && userMayChangeSweepOf(sweep.by) && (
              <button
                onClick={() => {
                  setEditResult(null)
                  setEdition(sweep.edition)
                  setText(sweep.source)
                }}
              >
                Edit
              </button>
            )}
          </>
        ) : (
          <div class="edit">
            <textarea
              spellcheck={false}
              aria-label="Sweep file"
              value={text}
              onInput={(e) => setText(e.currentTarget.value)}
            />
            <div aria-live="polite">
              {hasConflict ? (
                <div class="conflict">
                  <ErrorMessage error="The file was edited while you were typing. Your text is kept, and this is the new version:" />
                  <pre>{sweep.source}</pre>
                  <button onClick={() => setEdition(sweep.edition)}>Continue with my text</button>{' '}
                  <span class="quiet">Applying it replaces this version, so copy what should stay.</span>
                </div>
              ) : (
                error && <ErrorMessage error={error} />
              )}
              {editResult?.mistakes.map((m, i) => (
                <p class="error" key={i}>
                  {m.line > 0 && `line ${m.line}: `}
                  <TextWithCode text={m.message} />
                </p>
              ))}
              {editResult &&
                editResult.mistakes.length === 0 &&
                (editResult.differences.length === 0 ? (
                  <p class="quiet">
                    {text === sweep.source
                      ? 'No changes yet. Changes do not affect trials that have already started.'
                      : 'Only the text changes, not its meaning.'}
                  </p>
                ) : (
                  <pre>{editResult.differences.join('\n')}</pre>
                ))}
              <PageControls.Provider value={sweepControls(sweep, true)}>
                {editResult?.mistakes.length === 0 &&
                  editResult.effects.map((e, i) => (
                    <p key={i}>
                      <TextWithCode text={e} />
                    </p>
                  ))}
              </PageControls.Provider>
              <div class="buttons">
                <button onClick={() => setText(null)}>{text === sweep.source ? 'Close' : 'Discard changes'}</button>
                <button
                  class="main"
                  disabled={!editResult || editResult.mistakes.length > 0 || text === sweep.source}
                  onClick={() => void save()}
                >
                  Apply changes
                </button>
              </div>
            </div>
          </div>
        )}
      </details>
    </section>
  )
}
