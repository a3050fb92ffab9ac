method: grid
trainer: vit
parameters:
  dataset: {value: shapes}
  patch: {value: 4}
  epochs: {value: many}
