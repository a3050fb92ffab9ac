method: random
trainer: fake
parameters:
  a: {values: [1, 2], step: 1}
  b: {min: 1, max: 10, step: 0}
  c: {min: 1, max: 10, step: 2, distribution: categorical}
  d: {min: 0, max: 1, step: 1e-9}
  e: {min: 3, max: 1, step: 1}
  f: {min: 1, step: 1}
  g: {min: 0.0, max: 1.0, step: 0.1, distribution: q_uniform}
  h: {min: 1, max: 10, step: 1, distribution: log_uniform_values}
  i: {min: 1, max: 10, step: 0.5, distribution: log_uniform_values}
  j: {min: 0, max: 10, step: 2, distribution: log_uniform_values}
  k: {min: 8, max: 2, step: 2, distribution: log_uniform_values}
  l: {min: 1e-300, max: 1e300, step: 1.0000001, distribution: log_uniform_values}
  m: {min: 1, max: .inf, step: 2, distribution: log_uniform_values}
  n: {min: 1, max: 10, step: 2, distribution: q_log_uniform_values}
