# Does a style-based generator make better images, and does its mapping network disentangle?
# Takes about 2 hours on two cores.
#
#   swath run @dcgan-style --slots 1
#
# Compares the DCGAN's generator with StyleGAN's, with the same discriminator. To see what the
# mapping network does, compare the interpolations in w (interpolation-w-linear.png) and in z.
#
# The images are the dogs of AFHQ. Put them in the data directory as afhq/train/dog and afhq/test/dog
# (or afhq/val/dog). Other images also work if they have the same layout: set dataset to folder:NAME,
# and image_class to the name of the class.
name: dcgan-style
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
  generator:
    values: [dcgan, style]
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
  mapping_depth:
    value: 8
  mapping_width:
    value: 512
claims:
  - claim: The style-based generator makes better images.
    best: {generator: style}
    noise: 3.2 # the standard deviation between three seeds of dcgan-baseline
