# Does the DCGAN still learn with a mapping network, noise and AdaIN?
# Takes about 4 hours on two cores.
#
#   swath run @dcgan-adain --slots 1
#
# Compares the DCGAN's generator with the same layers plus these three ideas from StyleGAN, on three
# seeds. To see what the mapping network does, compare the interpolations in w
# (interpolation-w-linear.png) and in z.
#
# The images are the dogs of AFHQ. Put them in the data directory as afhq/train/dog and afhq/test/dog
# (or afhq/val/dog). Other images also work if they have the same layout: set dataset to folder:NAME,
# and image_class to the name of the class.
name: dcgan-adain
trainer: dcgan
method: grid
repeat: 3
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
  generator:
    values: [dcgan, adain]
  dataset:
    value: folder:afhq
  image_class:
    value: dog
  image_size:
    value: 64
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
  - claim: AdaIN's swd is within 15% of the DCGAN's.
    no_effect: generator
    within: 6.3 # 15% of the mean of three seeds of dcgan-baseline
    noise: 3.2 # the standard deviation between three seeds of dcgan-baseline
  - claim: AdaIN's diversity is between 0.85 and 1.15.
    near: {diversity: 1}
    within: 0.15
    at: {generator: adain}
    noise: 0.013 # the standard deviation between three seeds of dcgan-baseline
