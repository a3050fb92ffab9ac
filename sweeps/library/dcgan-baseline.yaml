# Does a DCGAN learn to make dogs?
# Takes about an hour on two cores.
#
#   swath run @dcgan-baseline --slots 1
#
# The baseline of the other DCGAN studies. Every 5 epochs it saves samples of the same latents as artifacts.
# The metric swd is the distance between generated and held-out images, and diversity detects mode collapse.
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
metrics: # a GAN's metrics fluctuate, so a result is the mean over the last 20 epochs
  - {name: swd, last: 20}
  - {name: diversity, last: 20}
  - {name: d_x, last: 42} # reported every 10 steps, about twice per epoch
  - {name: d_g_z1, last: 42}
  - {name: loss_d, last: 42}
  - {name: loss_g, last: 42}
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
