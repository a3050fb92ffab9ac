# Which model width and learning rate best tell ten shapes apart?
# Takes half a minute on two cores.
#
#   swath run @quickstart
#
# A first sweep of twelve small Vision Transformers: four configurations with three seeds each, so that
# swath can tell a better configuration from a lucky one. The trainer generates the images (dataset
# "shapes"), so nothing is downloaded. All shapes have the same area and random colors, so only their
# form distinguishes them. Guessing has an accuracy of 0.1.
name: quickstart
trainer: vit
method: grid
repeat: 3
resources: {gpus: 0} # the models are too small to gain from a GPU
metric:
  name: val_accuracy
  goal: maximize
parameters:
  embed_dim:
    values: [16, 64]
  learning_rate:
    values: [0.0003, 0.003]
  dataset:
    value: shapes
  train_images:
    value: 16000
  val_fraction: {value: 0.1} # held out of the training images, to rank the trials
  test_images:
    value: 1000
  image_size:
    value: 16
  patch_size:
    value: 8
  heads:
    value: 8
  encoder_layers:
    value: 2
  mlp_dim:
    value: 64
  dropout:
    value: 0.0
  batch_size:
    value: 100
  epochs:
    value: 5
  schedule:
    value: cosine
  warmup_epochs:
    value: 0.5
