# How many attention heads?
# Takes a few minutes on two cores.
#
# The small variant has 10,000 training images and a narrower model. It shows the trend, not the
# exact results of the full-size sweep.
#
#   swath run @vit-heads-small
name: vit-heads-small
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  heads:
    values: [4, 6, 8, 10, 12, 16]
  patch_size:
    value: 8
  embed_dim:
    value: 240
  encoder_layers:
    value: 2
  mlp_dim:
    value: 256
  epochs:
    value: 4
  dataset:
    value: cifar10
  train_images:
    value: 12500
  val_fraction: {value: 0.2} # leaves 10,000 images for training
  test_images:
    value: 2000
  image_size:
    value: 32
  learning_rate:
    value: 1e-3
  batch_size:
    value: 100
  dropout:
    value: 0.1
  classes:
    value: 10
constraints:
  - embed_dim % heads == 0
claims:
  - claim: Heads show no pattern.
    no_effect: heads
    within: 0.02
    noise: 0.01 # the assumed standard deviation between seeds
