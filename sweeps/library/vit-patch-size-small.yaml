# Which patch size reads CIFAR-10 best, and do more heads help?
# Takes a few minutes on two cores.
#
# The small variant has 10,000 training images and a narrower model. It shows the trend, not the
# exact results of the full-size sweep.
#
#   swath run @vit-patch-size-small
name: vit-patch-size-small
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  patch_size:
    values: [4, 8, 16]
  heads:
    values: [3, 6]
  embed_dim:
    value: 96
  encoder_layers:
    value: 3
  mlp_dim:
    value: 192
  epochs:
    value: 6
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
  - claim: Patch 4 is slightly best.
    best: {patch_size: 4}
    noise: 0.02 # the assumed standard deviation between seeds
  - claim: Heads show no pattern.
    no_effect: heads
    within: 0.02
    noise: 0.02 # the assumed standard deviation between seeds
