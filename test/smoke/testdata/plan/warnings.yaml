name: a name with spaces
method: grid
command: [./train, "${args}"]
parameters:
  a: {value: 1}
  a: {value: 2}
