// Package storev1 has the generated messages that package boltstore keeps in its records. They are no part of the API, but stored
// data needs the same rule: the number of a field is never used again.
package storev1
