method: grid
trainer: vit
metric:
  goal: maximize
  name: test_acuracy
parameters:
  dataset: {value: shapes}
  heads: {values: [4, 7]}
