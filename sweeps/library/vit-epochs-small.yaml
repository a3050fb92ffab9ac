# How long is it worth training?
# Takes a few minutes on two cores.
#
# The small variant has 10,000 training images and a narrower model. It shows the trend, not the
# exact results of the full-size sweep.
#
#   swath run @vit-epochs-small
name: vit-epochs-small
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
continue: epochs
parameters:
  epochs:
    values: [2, 4, 8, 12]
  patch_size:
    value: 8
  heads:
    value: 6
  embed_dim:
    value: 120
  encoder_layers:
    value: 3
  mlp_dim:
    value: 256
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
