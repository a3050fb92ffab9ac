# Are a wider embedding and a wider MLP more accurate?
# Takes a few minutes on two cores.
#
# The small variant has 10,000 training images and a narrower model. It shows the trend, not the
# exact results of the full-size sweep.
#
#   swath run @vit-width-small
name: vit-width-small
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  patch_size:
    value: 8
  heads:
    value: 6
  embed_dim:
    values: [60, 120]
  encoder_layers:
    value: 4
  mlp_dim:
    values: [128, 256]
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
claims:
  - claim: A wider embedding is more accurate.
    larger_is_better: embed_dim
    noise: 0.01 # the assumed standard deviation between seeds
  - claim: A wider MLP is more accurate.
    larger_is_better: mlp_dim
    noise: 0.01 # the assumed standard deviation between seeds
