# After which encoder layer should the class token be read?
# Takes a few minutes on two cores.
#
# The small variant has 10,000 training images and a narrower model. It shows the trend, not the
# exact results of the full-size sweep.
#
#   swath run @vit-class-token-layer-small
name: vit-class-token-layer-small
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  class_token_layer:
    values: [1, 2, 3, 4]
  patch_size:
    value: 8
  heads:
    value: 6
  embed_dim:
    value: 120
  encoder_layers:
    value: 4
  mlp_dim:
    value: 256
  epochs:
    value: 5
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
  - claim: Later class tokens are better.
    larger_is_better: class_token_layer
    noise: 0.01 # the assumed standard deviation between seeds
