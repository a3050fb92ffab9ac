// The button that runs trials again.

import { useFetchedJson } from '../api/hooks'
import { sweepApiPath } from '../api/paths'
import { type Sweep } from '../api/sweeps'
import { ConfirmButton } from './confirm'

type RerunButtonProps = { sweep: string; title: string; text: string; run(): Promise<unknown> }

const snapshotNote =
  ' The rerun uses the old snapshot of the code. To include later changes, use "swath rerun",' +
  ' or start a new sweep if its file has "code: snapshot".'

// RerunButton asks for confirmation. The dashboard cannot upload code, so it says if a fix to the script would have no
// effect.
export function RerunButton({ sweep, title, text, run }: RerunButtonProps) {
  const status = useFetchedJson<Sweep>(sweepApiPath(sweep), sweep)
  return (
    <ConfirmButton
      owner={status?.by}
      title={title}
      action="Rerun"
      text={status?.snapshot ? text + snapshotNote : text}
      run={run}
    />
  )
}
