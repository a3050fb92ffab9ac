// Package swd measures the distance between two sets of images: the sliced Wasserstein
// distance on Laplacian pyramids (Karras, Aila, Laine and Lehtinen 2018, "Progressive
// growing of GANs for improved quality, stability, and variation", section 5).
//
// # Vocabulary
//
//   - A level of the pyramid holds the details of an image at one size (Burt and Adelson
//     1987). The smallest level holds the remaining large-scale structure.
//   - A descriptor is a patch of 7×7 pixels of a level.
//   - A direction is a random unit vector in the space of descriptors.
//
// # Method
//
// For each level, descriptors of both sets are taken at random places. Each channel is
// normalised over the set to mean 0 and standard deviation 1. The descriptors are projected
// onto random directions. On one direction, the Wasserstein distance of two sets of equal
// size is the mean difference of the sorted projections. The distance of a level is the mean
// over the directions, times 1000 as in the paper's tables. A small distance at the smallest
// level means that the images agree in structure; at the largest level, in texture.
//
// # Rules
//
// Places and directions are functions of the seed. So a set's distance to itself is exactly
// 0, repeated measurements agree bit for bit, and values are comparable between epochs and
// trials with the same options. They are not comparable with the paper's values, which come
// from 16,384 images and more patches. With few images, even two sets of the same kind have
// some distance.
//
// A [Reference] computes on the CPU, and a [DeviceMeter] on a GPU. They use the same places and
// directions, so their results differ only by rounding.
package swd
