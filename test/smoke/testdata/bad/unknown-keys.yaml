name: mistakes
metod: grid
trainr: vit
parameters:
  heads: {vlaues: [1, 2]}
constraint: [heads > 1]
