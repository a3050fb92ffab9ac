# Which learning rate trains a Vision Transformer on CIFAR-10 best?
# Takes about 4 hours on two cores.
#
#   swath run @vit-learning-rate --slots 1
#
# All other sweeps of the ViT use 1e-4. If another rate is better, their results may differ at that rate.
name: vit-learning-rate
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
parameters:
  learning_rate:
    values: [1e-3, 3e-4, 1e-4, 3e-5]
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
  - claim: 1e-4 is the right learning rate.
    best: {learning_rate: 1e-4}
    noise: 0.0043 # assumed from test_accuracy: its standard deviation between three seeds of vit-baseline
