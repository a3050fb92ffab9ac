# Which learning rate keeps the two networks in balance?
# Takes about 3 hours on two cores.
#
#   swath run @dcgan-learning-rate --slots 1
#
# If the rate is too small, the discriminator wins (d_x near 1, d_g_z1 near 0), and the images stay noise.
# If it is too large, the images get a grid of dots, or the losses diverge.
#
# The images are the dogs of AFHQ. Put them in the data directory as afhq/train/dog and afhq/test/dog
# (or afhq/val/dog). Other images also work if they have the same layout: set dataset to folder:NAME,
# and image_class to the name of the class.
name: dcgan-learning-rate
trainer: dcgan
method: grid
metric:
  name: swd
  goal: minimize
metrics: # a GAN's metrics fluctuate, so a result is the mean over the last 20 epochs
  - {name: swd, last: 20}
  - {name: diversity, last: 20}
  - {name: d_x, last: 42} # reported every 10 steps, about twice per epoch
  - {name: d_g_z1, last: 42}
  - {name: loss_d, last: 42}
  - {name: loss_g, last: 42}
parameters:
  learning_rate:
    values: [2e-3, 2e-4, 2e-5]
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
  beta1:
    value: 0.5
  batch_size:
    value: 128
  epochs:
    value: 80
claims:
  - claim: 2e-4 is the right learning rate.
    best: {learning_rate: 2e-4}
    noise: 3.2 # the standard deviation between three seeds of dcgan-baseline
