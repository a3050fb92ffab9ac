# Does the DCGAN still learn with a mapping network, noise and AdaIN?
# Takes a few minutes on two cores.
#
# The small variant has 1,024 training images of 32×32 and half the feature maps. It trains
# too briefly to draw dogs, and may rank the generators differently than the full-size sweep.
#
#   swath run @dcgan-adain-small
name: dcgan-adain-small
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
    values: [dcgan, adain]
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
claims:
  - claim: AdaIN makes better images.
    best: {generator: adain}
    noise: 15 # the assumed standard deviation between seeds
