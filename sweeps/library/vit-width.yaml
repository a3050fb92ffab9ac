# Are a wider embedding and a wider MLP more accurate?
# Takes about 3 hours on two cores.
#
#   swath run @vit-width --slots 1
#
# The baseline, and models with half its embedding, half its MLP, or both. The metric images_per_second
# shows what the width costs.
name: vit-width
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  embed_dim:
    values: [120, 240]
  mlp_dim:
    values: [512, 1024]
  patch_size:
    value: 4
  heads:
    value: 12
  epochs:
    value: 10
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
  classes:
    value: 10
claims:
  - claim: A wider embedding is more accurate.
    larger_is_better: embed_dim
    noise: 0.0043 # assumed from test_accuracy: its standard deviation between three seeds of vit-baseline
  - claim: A wider MLP is more accurate.
    larger_is_better: mlp_dim
    noise: 0.0043 # assumed from test_accuracy: its standard deviation between three seeds of vit-baseline
