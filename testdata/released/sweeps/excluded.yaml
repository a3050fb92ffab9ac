# The script rejects heads=10 on any machine. home.sh delays some trials, so that one worker fails that block while another finishes trials.
name: excluded
method: grid
metric: {name: loss, goal: minimize}
parameters:
  heads: {values: [4, 10, 16]}
  rate: {values: [1, 2, 3, 4, 5, 6]}
command:
  - sh
  - -c
  - |
    while [ -e "$HOME/hold-$1-$2" ]; do sleep 0.1; done
    if [ "$1" = 10 ]; then echo "the width must be divisible by heads" >&2; exit 1; fi
    echo "loss=0.$1$2"
  - sh
  - ${heads}
  - ${rate}
