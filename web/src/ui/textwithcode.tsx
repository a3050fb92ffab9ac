// TextWithCode shows a text from the coordinator, which has commands and keys in backquotes.
export function TextWithCode({ text }: { text: string }) {
  return <>{text.split(/`([^`]+)`/).map((part, i) => (i % 2 === 1 ? <code key={i}>{part}</code> : part))}</>
}
