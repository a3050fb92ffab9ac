# Which patch size reads CIFAR-10 best if each has its own learning rate?
# Takes about 50 minutes on two cores.
#
#   swath run @vit-patch-size-tuned --slots 2
#   swath compare vit-patch-size-tuned
#
# In the sweep vit-patch-size, all sizes share the learning rate 1e-4, although the width grows from
# 60 to 3840. Here each size gets its best of six rates, and fresh seeds measure each winner.
# Settling adds about 50 trials to the grid's 24.
#
# This is not the full-size model. It has about a fifth of the width, the MLP and the heads, and half
# the layers. It trains for one epoch, so it has no dropout, smaller batches and a cosine schedule.
name: vit-patch-size-tuned
trainer: vit
method: grid
settle: {within: 0.01, max_seeds: 10}
metric:
  name: val_accuracy
  goal: maximize
parameters:
  patch_size:
    values: [2, 4, 8, 16]
    role: compare
  learning_rate:
    values: [2.5e-5, 1e-4, 4e-4, 1.6e-3, 6.4e-3, 2.5e-2]
  embed_dim:
    expr: patch_size * patch_size * 3 # 12, 48, 192 and 768
  heads:
    value: 2
  mlp_dim:
    value: 192
  encoder_layers:
    value: 2
  dataset:
    value: cifar10
  val_fraction: {value: 0.2} # holds out 10,000 images, as many as the test set has
  epochs:
    value: 1
  batch_size:
    value: 50
  schedule:
    value: cosine
  warmup_epochs:
    value: 0.1
  dropout:
    value: 0
  seed:
    value: 0
claims:
  - claim: Patch 4 is slightly best.
    best: {patch_size: 4}
    noise: 0.01 # the assumed standard deviation between seeds
  - claim: Patch sizes 2 to 16 do almost equally well.
    no_effect: patch_size
    within: 0.05
    noise: 0.01 # the assumed standard deviation between seeds
