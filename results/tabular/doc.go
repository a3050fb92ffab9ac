// Package tabular shows text of any script on a terminal: it escapes, measures and shortens text, and aligns it in columns.
//
// Widths are numbers of terminal cells: 学 takes two, a combining accent none.
//
// Names, parameters and messages come from users and their programs. Pass them through [Clean] before printing them
// for display. Then no text can move the cursor, hide a line or reverse the direction of the rest of it.
package tabular
