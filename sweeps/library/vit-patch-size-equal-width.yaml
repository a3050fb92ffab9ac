# Which patch size reads CIFAR-10 best if all models are equally wide?
# Takes about 7 hours on two cores.
#
#   swath run @vit-patch-size-equal-width --slots 1
#
# In the sweep vit-patch-size, the width of the model grows with the patch: 60 numbers at size 2, 3840 at
# size 16. So it cannot tell whether the patch or the width decides. Here each token has 240 numbers.
name: vit-patch-size-equal-width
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
    value: 240 # the width at patch size 4 in vit-patch-size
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
  - claim: Patch 4 is slightly best at equal width, too.
    best: {patch_size: 4}
    noise: 0.0043 # assumed from test_accuracy: its standard deviation between three seeds of vit-baseline
