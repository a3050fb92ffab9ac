method: random
command: [echo, "${args}"]
parameters: {a: {min: 0.0, max: 1.0}}
