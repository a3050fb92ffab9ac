method: grid
command: [nosuch-command, "${args}"]
parameters: {a: {value: 1}}
