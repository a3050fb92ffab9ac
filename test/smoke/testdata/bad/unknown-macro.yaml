method: grid
command: [echo, "${argz}", "runs/${trial}"]
parameters: {a: {value: 1}}
