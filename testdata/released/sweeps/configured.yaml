# The script has no options, and reads a config file at a fixed path. Only the trial's edited copy has another rate than 9.
name: configured
program: configured.sh
command: [sh, "${program}"]
settings: configured.ini
method: grid
metric: {name: loss, goal: minimize}
parameters:
  rate: {values: [1, 2]}
