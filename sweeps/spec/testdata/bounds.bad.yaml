method: random
program: a.py
parameters:
  equal: {min: 5, max: 5}
  swapped: {min: 1.0, max: 0.5}
  ambiguous: {min: 100, max: 1e4}
  word: {min: low, max: 2}
  notint: {distribution: int_uniform, min: 2.0, max: 8.0}
  log: {distribution: log_uniform_values, min: 0, max: 1}
  fixed: {distribution: constant, min: 0, max: 1}
  listed: {distribution: categorical, min: 0, max: 1}
  mixed: {distribution: uniform, values: [1, 2]}
  wide: {min: -9223372036854775808, max: 9223372036854775807}
  weighted: {distribution: categorical_w_probabilities, min: 1, max: 4}
