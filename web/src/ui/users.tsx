// Whose work a page shows. Someone who works alone sees no names.

import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { currentUser, isAdmin, role } from '../api/requests'
import { type Sweep } from '../api/sweeps'

// hasSeveralUsers reports whether the sweeps and this page have more than one user. An admin's own name does not
// count: someone who works alone is an admin, often under another name in the browser than in the terminal.
export const hasSeveralUsers = (sweeps: Sweep[]): boolean =>
  new Set([...sweeps.map((s) => s.by), isAdmin() ? '' : currentUser].filter(Boolean)).size > 1

// ShowsUsers says whether the page names users.
export const ShowsUsers = createContext(false)

export function LoggedInUser() {
  if (!useContext(ShowsUsers) || !currentUser) return null
  return (
    <span class="quiet user" title={`Logged in as ${currentUser}, with the role ${role}`}>
      {currentUser}
      {role !== 'owner' && ` (${role})`}
    </span>
  )
}

// OwnershipNotice says what a researcher loses with its login. A token without a name gives each login another name.
export function OwnershipNotice() {
  if (role !== 'researcher') return null
  return (
    <>
      Your sweeps keep running, but to change them in a later login, you need a link from{' '}
      <code>swath token create --role researcher --name "{currentUser}"</code>. A link without that name makes you a
      different user.
    </>
  )
}

export function SweepOwner({ owner }: { owner: string | undefined }) {
  if (!useContext(ShowsUsers) || !owner) return null
  return (
    <span class="owner">
      <span class="quiet">owner</span> {owner}
    </span>
  )
}
