# Does a style-based generator make better images, and does its mapping network disentangle?
# Takes a few minutes on two cores.
#
# The small variant has 1,024 training images of 32×32 and half the feature maps. It shows the
# trend, not the exact results of the full-size sweep.
#
#   swath run @dcgan-style-small
name: dcgan-style-small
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
  generator:
    values: [dcgan, style]
  dataset:
    value: folder:afhq
  image_class:
    value: dog
  train_images:
    value: 1024
  image_size:
    value: 32
  latent_dim:
    value: 100
  generator_features:
    value: 16
  discriminator_features:
    value: 32
  learning_rate:
    value: 2e-4
  beta1:
    value: 0.5
  batch_size:
    value: 64
  epochs:
    value: 12
  swd_images:
    value: 256
  mapping_depth:
    value: 4
  mapping_width:
    value: 64
claims:
  - claim: The style-based generator makes better images.
    best: {generator: style}
    noise: 15 # the assumed standard deviation between seeds
