// The dashboard. Its pages are /, /new, /sweep/NAME, /sweep/NAME,NAME, /sweep/NAME/INDEX and /compare/NAME?trials=1,2.

import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { acquireInitialStreamLock } from './api/events'
import { isMultiSweep } from './api/paths'
import { theme } from './draw/colors'
import { ComparePage } from './pages/compare'
import { HomePage } from './pages/home'
import { LoginPage, consumeLoginTokenInUrl } from './pages/login'
import { MultiSweepPage } from './pages/multisweep'
import { SubmitPage } from './pages/submit'
import { SweepPage } from './pages/sweep'
import { TrialPage } from './pages/trial'
import { Link } from './ui/link'
import { Page } from './ui/page'
import { usePath } from './ui/url'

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
