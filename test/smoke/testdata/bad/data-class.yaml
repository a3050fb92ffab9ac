# CIFAR-10's class is called dog.
trainer: dcgan
method: grid
metric: {name: swd, goal: minimize}
parameters:
  dataset:
    value: cifar10
  image_class:
    value: dogs
