# How many feature maps do generator and discriminator need?
# Takes about 3 hours on two cores.
#
#   swath run @dcgan-feature-maps --slots 1
#
# Both networks have the same number of feature maps here. With 128 maps, a step takes about
# three times as long as with 64.
#
# The images are the dogs of AFHQ. Put them in the data directory as afhq/train/dog and afhq/test/dog
# (or afhq/val/dog). Other images also work if they have the same layout: set dataset to folder:NAME,
# and image_class to the name of the class.
name: dcgan-feature-maps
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
  generator_features:
    values: [32, 64, 128]
  discriminator_features:
    expr: generator_features # or set other values, to see which network gains more from its size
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
  learning_rate:
    value: 2e-4
  beta1:
    value: 0.5
  batch_size:
    value: 128
  epochs:
    value: 80
claims:
  - claim: 64 maps beat 32.
    best: {generator_features: 64}
    than: 32
    noise: 3.2 # the standard deviation between three seeds of dcgan-baseline
  - claim: 64 maps beat 128.
    best: {generator_features: 64}
    than: 128
    noise: 3.2 # the standard deviation between three seeds of dcgan-baseline
