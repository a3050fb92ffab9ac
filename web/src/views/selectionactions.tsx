// What can be done with the selected trials.

import { sweepApiPath, trialPagePath } from '../api/paths'
import { postAndDispatchChanged } from '../api/requests'
import { hasEnded } from '../api/trials'
import { type SweepModel } from '../trials/model'
import { formatCount } from '../ui/format'
import { Link } from '../ui/link'
import { RerunButton } from '../ui/rerun'
import { urlParams } from '../ui/url'

// SelectionActions has the actions for the selected trials.
export function SelectionActions({ model, canRerun }: { model: SweepModel; canRerun: boolean }) {
  const { selection } = model
  if (selection.trials.size === 0)
    return (
      <p class="note">
        Click rows, lines or dots to select trials, then compare or hide them. Shift-click selects a range of rows.
      </p>
    )
  const list = [...selection.trials].sort((a, b) => a - b)
  const hide = () => {
    urlParams.set('hide', [...new Set([...model.view.shown.hidden, ...list])].join())
    selection.select([])
  }
  const ended = list.filter((t) => hasEnded(model.textOf(model.column('state'), model.rowOfTrial(t))))
  return (
    <p class="note selection">
      {formatCount(list.length, 'trial')} selected:{' '}
      {list.length > 1 && (
        <Link class="button" to={`/compare/${encodeURIComponent(model.sweep)}?trials=${list.join()}`}>
          Compare
        </Link>
      )}
      {list.length === 1 && (
        <Link class="button" to={trialPagePath(model.sweep, list[0]!)}>
          Open
        </Link>
      )}
      <button onClick={hide}>Hide</button>
      {canRerun && ended.length > 0 && (
        <RerunButton
          sweep={model.sweep}
          title="Rerun"
          text={`${ended.length === 1 ? `Trial ${ended[0]} runs` : `The ${formatCount(ended.length, ended.length < list.length ? 'ended trial' : 'trial')} run`} again with the same parameters. The new results replace the old ones.`}
          run={() =>
            postAndDispatchChanged(`${sweepApiPath(model.sweep)}/rerun`, { indices: ended }).then(() =>
              selection.select([]),
            )
          }
        />
      )}
      <button onClick={() => selection.select([])}>Clear</button>
    </p>
  )
}
