method: grid
command: [echo, "${args}"]
parameters: {a: {value: 1}}
