// The dashboard. Its pages are /, /new, /sweep/NAME, /sweep/NAME,NAME, /sweep/NAME/INDEX and /compare/NAME?trials=1,2.

import { render } from 'preact'
import { useEffect, useState } from 'preact/hooks'
import { isJoint } from './api'
import { theme } from './colors'
import { ComparePage } from './compare'
import { HomePage } from './home'
import { Link } from './link'
import { claim } from './live'
import { LoginPage, enter } from './login'
import { Page } from './parts'
import { SubmitPage } from './submit'
import { SweepPage } from './sweep'
import { SweepsPage } from './sweeps'
import { TrialPage } from './trial'
import { usePath } from './view'

function Dashboard() {
  const [page, name = '', index] = usePath().split('/').slice(1).map(decodeURIComponent)
  const [stranger, setStranger] = useState(false)
  useEffect(() => {
    const refused = () => setStranger(true)
    addEventListener('stranger', refused)
    return () => removeEventListener('stranger', refused)
  }, [])
  if (stranger) return <LoginPage />
  if (!page) return <HomePage />
  if (page === 'new') return <SubmitPage />
  if (page === 'sweep' && name && index)
    return <TrialPage key={`${name}/${index}`} sweep={name} index={Number(index)} />
  if (page === 'sweep' && isJoint(name)) return <SweepsPage key={name} names={name} />
  if (page === 'sweep' && name) return <SweepPage key={name} name={name} />
  if (page === 'compare' && name) return <ComparePage key={name} sweep={name} />
  return (
    <Page path={[]}>
      <p class="empty">
        There is no such page. <Link to="/">All sweeps</Link>
      </p>
    </Page>
  )
}

theme.apply()
await Promise.all([enter(), claim()])
render(<Dashboard />, document.getElementById('app')!)
