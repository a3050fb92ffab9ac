# Which patch size reads CIFAR-10 best?
# Takes about 13 hours on two cores.
#
#   swath run @vit-patch-size --slots 1
#
# Small patches give long sequences of short tokens (size 2: 256 tokens of 60 numbers). Large patches
# give short sequences of long tokens (size 16: 4 tokens of 3840). Time and memory differ as much as
# accuracy.
name: vit-patch-size
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  patch_size:
    values: [2, 4, 8, 16]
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
constraints:
  - embed_dim % heads == 0
claims:
  - claim: Patch 4 is slightly best.
    best: {patch_size: 4}
    noise: 0.0043 # assumed from test_accuracy: its standard deviation between three seeds of vit-baseline
  - claim: Patch sizes 2 to 16 do almost equally well.
    no_effect: patch_size
    within: 0.05
    noise: 0.0043 # assumed from test_accuracy: its standard deviation between three seeds of vit-baseline
