method: grid
trainer: vit
parameters: {dataset: {value: cifar10}}
