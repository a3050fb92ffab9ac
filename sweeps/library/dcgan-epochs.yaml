# How much do 120 and 160 epochs improve on 80?
# Takes about 2 hours on two cores.
#
#   swath run @dcgan-epochs --slots 1
#
# With the same seed, a longer run passes through the final state of a shorter run, bit for
# bit. So each trial continues the trial before it (key continue), and all three take the time of 160
# epochs.
#
# The images are the dogs of AFHQ. Put them in the data directory as afhq/train/dog and afhq/test/dog
# (or afhq/val/dog). Other images also work if they have the same layout: set dataset to folder:NAME,
# and image_class to the name of the class.
name: dcgan-epochs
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
continue: epochs
parameters:
  epochs:
    values: [80, 120, 160]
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
claims:
  - claim: Longer training makes better images.
    larger_is_better: epochs
    noise: 3.2 # the standard deviation between three seeds of dcgan-baseline
  - claim: D(x) and D(G(z)) approach 0.5.
    near: {d_x: 0.5, d_g_z1: 0.5}
    within: 0.1
    at: {epochs: 160}
    noise: 0.02 # the assumed standard deviation between seeds
