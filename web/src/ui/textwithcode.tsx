// The coordinator's messages, which are written for the command line.

import { createContext } from 'preact'
import { useContext } from 'preact/hooks'

// Controls has, by command or flag, what takes its place on this page, such as 'the button “Resume”'.
export type Controls = Record<string, string>

export const PageControls = createContext<Controls>({})

// nameControls replaces the commands and flags of a message that the page has controls for.
export const nameControls = (text: string, controls: Controls): string =>
  text.replace(
    /(run |pass )?(?:`([^`]+)`|(--[a-z-]+))/g,
    (match, imperative?: string, command?: string, flag?: string) => {
      const name = command ?? flag!
      return Object.hasOwn(controls, name) ? `${imperative ? 'use ' : ''}${controls[name]}` : match
    },
  )

// withoutBackquotes is for tooltips, which cannot show code.
export const withoutBackquotes = (text: string): string => text.replace(/`([^`]+)`/g, '$1')

// TextWithCode shows a message, which has commands and keys in backquotes.
export function TextWithCode({ text }: { text: string }) {
  const parts = nameControls(text, useContext(PageControls)).split(/`([^`]+)`/)
  return <>{parts.map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</>
}
