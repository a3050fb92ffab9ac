# How many attention heads?
# Takes about 6 hours on two cores.
#
#   swath run @vit-heads --slots 1
#
# The heads share the embedding (240 numbers at patch size 4), so more heads are narrower heads. The
# constraint excludes numbers of heads that do not divide the embedding.
name: vit-heads
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  heads:
    values: [4, 6, 8, 10, 12, 16]
  patch_size:
    value: 4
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
constraints:
  - embed_dim % heads == 0
claims:
  - claim: Heads show no pattern.
    no_effect: heads
    within: 0.01
    noise: 0.0043 # assumed from test_accuracy: its standard deviation between three seeds of vit-baseline
