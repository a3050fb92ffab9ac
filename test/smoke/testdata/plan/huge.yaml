name: huge
method: grid
command: [./train, "${args}"]
parameters:
  a: {min: 0, max: 999999}
  b: {min: 0, max: 999999}
constraints: [(a + b) % 2 == 0]
