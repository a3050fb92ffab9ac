method: bayes
trainer: fake
metric: {name: loss}
parameters:
  a: {values: [1, 2]}
  b: {values: [1, 2], when: a == 1}
  c: {min: 0.0, max: 1.0, when: b == 1 or a == 2}
  d: {min: 0.0, max: 1.0, when: e > 0.5}
  e: {min: 0.0, max: 1.0, when: d > 0.5}
