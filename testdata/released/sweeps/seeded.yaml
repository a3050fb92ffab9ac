# The seeds of repeat go to the config key random_seed. home.sh also trains the winner's final model, as the sweep "seeded-final".
name: seeded
program: seeded.sh
command: [sh, "${program}"]
settings: seeded.ini
method: grid
metric: {name: loss, goal: minimize}
parameters:
  rate: {values: [1, 5]}
  epochs: {value: 2}
repeat: 2
outputs: [model]
