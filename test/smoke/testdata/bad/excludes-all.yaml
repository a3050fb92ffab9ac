method: grid
trainer: vit
parameters:
  dataset: {value: shapes}
  heads: {values: [3, 5]}
constraints: [heads > 10]
