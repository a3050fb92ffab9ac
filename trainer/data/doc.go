// Package data opens the labelled image sets that trainers learn from, and returns their images as normalised batches.
//
// # Vocabulary
//
//   - A [Dataset] has two splits, train and test. A [Split] is images with their labels.
//   - A label is an index into the classes.
//   - An order is the sequence in which an epoch visits the training images.
//   - A batch is a few images as float32, normalised by the mean and standard deviation of the training pixels.
//
// # Sets
//
// A set is opened by name with [Open]:
//
//	shapes           synthetic, generated from a seed: needs no files
//	cifar10          the binary version of CIFAR-10, unpacked or still in its archive
//	fashion-mnist    Fashion-MNIST in idx files, gzipped or not
//	folder:PATH      a directory of images (JPEG, PNG, GIF, BMP, TIFF, WebP), one directory for each class; [Open] has
//	                 the layouts, and [Crop] says how images are made square
//
// # Rules
//
//   - Images are uint8 in memory, in NCHW order (image, channel, row, column). They never change once a set is open, so any
//     number of goroutines may read them.
//   - Everything random is a pure function of a seed and a counter. So the same request gives the same images, subset and order
//     on every machine.
//   - Files are checked while they are read. A truncated, overlong or mislabelled file is an error that names it, before any
//     training starts.
//   - Images of a directory that are left out are listed in the notes.
//   - Package fetch, beside this one, downloads sets.
package data
