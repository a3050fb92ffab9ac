// The button that runs trials again.

import { type Sweep, sweepPath } from './api'
import { Ask } from './parts'
import { useLoaded } from './winner'

type RerunProps = { sweep: string; title: string; text: string; run(): Promise<unknown> }

const snapshotNote =
  ' The rerun uses the old snapshot of the code. To include later changes, use "swath rerun",' +
  ' or start a new sweep if its file has "code: snapshot".'

// Rerun asks for confirmation. The dashboard cannot upload code, so it says if a fix to the script would have no effect.
export function Rerun({ sweep, title, text, run }: RerunProps) {
  const status = useLoaded<Sweep>(sweepPath(sweep), sweep)
  return (
    <Ask by={status?.by} title={title} action="Rerun" text={status?.snapshot ? text + snapshotNote : text} run={run} />
  )
}
