# How long is it worth training?
# Takes about 4 hours on two cores.
#
#   swath run @vit-epochs --slots 1
#
# Compare validation accuracy and training accuracy over the epochs: when does the model start to overfit?
# The metrics test_accuracy_layer_1 to 4 classify the class token after each layer of the same model.
name: vit-epochs
trainer: vit
method: grid
metric:
  name: val_accuracy
  goal: maximize
continue: epochs
checkpoints:
  keep_best: 1 # once the model overfits, its last epoch is not its best
parameters:
  epochs:
    values: [5, 10, 20, 30]
  probe_layers:
    value: true
  patch_size:
    value: 4
  heads:
    value: 12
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
  - claim: Test accuracy stays near 0.6 while training accuracy goes to 1.
    near: {test_accuracy: 0.6, train_accuracy: 1}
    within: 0.05
    noise: 0.0043 # the standard deviation between three seeds of vit-baseline
    at: {epochs: 30}
