// The dashboard. Its pages are /, /new, /sweep/NAME, /sweep/NAME,NAME, /sweep/NAME/INDEX and /compare/NAME?trials=1,2.

import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { isMultiSweep } from './api'
import { theme } from './colors'
import { ComparePage } from './compare'
import { HomePage } from './home'
import { Link } from './link'
import { acquireInitialStreamLock } from './events'
import { LoginPage, consumeLoginTokenInUrl } from './login'
import { Page } from './components'
import { SubmitPage } from './submit'
import { SweepPage } from './sweep'
import { MultiSweepPage } from './multisweep'
import { TrialPage } from './trial'
import { usePath } from './url'

function Dashboard() {
  const [page, name = '', index] = usePath().split('/').slice(1).map(decodeURIComponent)
  const [refusal, setRefusal] = useState(refusedLink)
  useEffect(() => {
    const onUnauthorized = (e: Event) => {
      // A browser that never logged in has no failure to be told about.
      const reason = (e as CustomEvent<string>).detail
      setRefusal((first) => first ?? { reason: reason.includes('dashboard requires') ? '' : reason })
    }
    addEventListener('stranger', onUnauthorized)
    return () => removeEventListener('stranger', onUnauthorized)
  }, [])
  if (refusal) return <LoginPage refusal={refusal} setRefusal={setRefusal} />
  if (!page) return <HomePage />
  if (page === 'new') return <SubmitPage />
  if (page === 'sweep' && name && index)
    return <TrialPage key={`${name}/${index}`} sweep={name} index={Number(index)} />
  if (page === 'sweep' && isMultiSweep(name)) return <MultiSweepPage key={name} names={name} />
  if (page === 'sweep' && name) return <SweepPage key={name} name={name} />
  if (page === 'compare' && name) return <ComparePage key={name} sweep={name} />
  return (
    <Page breadcrumbs={[]}>
      <p class="empty">
        There is no such page. <Link to="/">All sweeps</Link>
      </p>
    </Page>
  )
}

theme.apply()
const [refusedLink] = await Promise.all([consumeLoginTokenInUrl(), acquireInitialStreamLock()])
render(<Dashboard />, document.getElementById('app')!)
