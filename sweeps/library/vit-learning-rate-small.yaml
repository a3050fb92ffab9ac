# Which learning rate trains a Vision Transformer on CIFAR-10 best?
# Takes a few minutes on two cores.
#
# The small variant has 10,000 training images and a narrower model. It shows the trend, not the
# exact results of the full-size sweep.
#
#   swath run @vit-learning-rate-small
name: vit-learning-rate-small
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  learning_rate:
    values: [1e-2, 1e-3, 1e-4]
  heads:
    value: 12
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
  batch_size:
    value: 100
  dropout:
    value: 0.1
  classes:
    value: 10
claims:
  - claim: 1e-3 is the right learning rate.
    best: {learning_rate: 1e-3}
    noise: 0.01 # the assumed standard deviation between seeds
