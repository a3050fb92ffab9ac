// Package plot draws figures, as text on a terminal and as files.
//
// On a terminal, curves and points are drawn in braille between labelled axes: a braille character has eight
// dots. A figure fits the width that it is given, and can be read without colors.
package plot
