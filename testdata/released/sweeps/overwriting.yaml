# Its trials replace the user's model and delete a directory of results, so the backup of the project keeps those copies.
name: overwriting
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2]}
command:
  - sh
  - -c
  - |
    echo "model of x $1" > model.pt
    rm -rf results
    echo "loss=0.$1"
  - sh
  - ${x}
