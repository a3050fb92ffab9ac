# How well does a plain Vision Transformer do on CIFAR-10 in ten epochs?
# Takes about an hour on two cores.
#
#   swath data fetch cifar10
#   swath run @vit-baseline --slots 1
#
# The baseline of the other ViT studies. The hypothesis is a test accuracy of about 0.6.
name: vit-baseline
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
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
  - claim: Test accuracy is near 0.6.
    near: {test_accuracy: 0.6}
    within: 0.05
    noise: 0.0043 # the standard deviation between three seeds of vit-baseline
