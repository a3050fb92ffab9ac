name: capped
method: grid
run_cap: 3
command: [./train, "${args}"]
parameters:
  a: {values: [1, 2, 3, 4, 5, 6]}
constraints: [a != 2]
