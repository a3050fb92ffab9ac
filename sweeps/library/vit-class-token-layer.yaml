# After which encoder layer should the class token be read?
# Takes about 2 hours on two cores.
#
#   swath run @vit-class-token-layer --slots 1
#
# The class token collects information from the image in every layer. Is the last layer worth its time?
name: vit-class-token-layer
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  class_token_layer:
    values: [1, 2, 3, 4]
  patch_size:
    value: 4
  heads:
    value: 12
  epochs:
    value: 10
  embed_dim:
    expr: patch_size * patch_size * 3 * 5 # patch area x channels x 5
  dataset:
    value: cifar10
  val_fraction: {value: 0.2} # holds out 10,000 images, as many as the test set has
  learning_rate:
    value: 1e-4
  batch_size:
    value: 100
  image_size:
    value: 32
  encoder_layers:
    value: 4
  dropout:
    value: 0.1
  mlp_dim:
    value: 1024
  classes:
    value: 10
claims:
  - claim: Later class tokens are better.
    larger_is_better: class_token_layer
    noise: 0.0043 # assumed from test_accuracy: its standard deviation between three seeds of vit-baseline
