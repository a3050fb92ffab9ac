# home.sh submits this file, so the coordinator chooses the objective. The training loss would choose another winner.
name: chosen
method: grid
metric:
parameters:
  x: {values: [1, 2, 3]}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    echo "model of x $x" > "$SWATH_CHECKPOINT_DIR/state"
    echo "loss=0.$x val_loss=0.$((9 - x))"
  - sh
  - ${args_no_hyphens}
