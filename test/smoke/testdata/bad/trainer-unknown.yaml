method: grid
trainer: vitt
parameters: {heads: {value: 4}}
