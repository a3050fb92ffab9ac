# Does a DCGAN learn to make dogs?
# Takes about an hour on two cores.
#
#   swath run @dcgan-baseline --slots 1
#
# The DCGAN of the study. Every 5 epochs it draws samples of the same latents as artifacts. The metric
# swd measures the distance between generated images and held-out images.
#
# The images are the dogs of AFHQ. Put them in the data directory as afhq/train/dog and afhq/test/dog
# (or afhq/val/dog). Other images also work if they have the same layout: set dataset to folder:NAME,
# and image_class to the name of the class.
name: dcgan-baseline
trainer: dcgan
method: grid
metric:
  name: swd
  goal: minimize
parameters:
  dataset:
    value: folder:afhq
  image_class:
    value: dog
  image_size:
    value: 64
  generator:
    value: dcgan
  latent_dim:
    value: 100
  generator_features:
    value: 64
  discriminator_features:
    value: 64
  learning_rate:
    value: 2e-4
  beta1:
    value: 0.5
  batch_size:
    value: 128
  epochs:
    value: 80
claims:
  - claim: D(x) and D(G(z)) approach 0.5.
    near: {d_x: 0.5, d_g_z1: 0.5}
    within: 0.1
