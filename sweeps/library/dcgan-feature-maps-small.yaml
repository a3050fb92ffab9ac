# How many feature maps do generator and discriminator need?
# Takes a few minutes on two cores.
#
# The small variant has 1,024 training images of 32×32 and half the feature maps. It shows the
# trend, not the exact results of the full-size sweep.
#
#   swath run @dcgan-feature-maps-small
name: dcgan-feature-maps-small
trainer: dcgan
method: grid
metric:
  name: swd
  goal: minimize
metrics: # a GAN's metrics fluctuate, so a result is the mean over the last 5 epochs
  - {name: swd, last: 5}
  - {name: diversity, last: 5}
  - {name: d_x, last: 8} # reported every 10 steps, about 1.6 times per epoch
  - {name: d_g_z1, last: 8}
  - {name: loss_d, last: 8}
  - {name: loss_g, last: 8}
parameters:
  generator_features:
    values: [8, 16, 32]
  discriminator_features:
    expr: generator_features # or set other values, to see which network gains more from its size
  dataset:
    value: folder:afhq
  image_class:
    value: dog
  train_images:
    value: 1024
  image_size:
    value: 32
  generator:
    value: dcgan
  latent_dim:
    value: 100
  learning_rate:
    value: 2e-4
  beta1:
    value: 0.5
  batch_size:
    value: 64
  epochs:
    value: 20
  swd_images:
    value: 256
claims:
  - claim: 32 maps beat 16.
    best: {generator_features: 32}
    than: 16
    noise: 15 # the assumed standard deviation between seeds
