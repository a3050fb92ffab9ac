# Prints a validation curve, and then one final value of the same name. Trial 0 has the best epoch, and trial 1 the best final value.
name: final
method: grid
metric: {name: val_loss, goal: minimize}
parameters:
  x: {values: [1, 2]}
command:
  - sh
  - -c
  - |
    for p; do export "$p"; done
    echo "epoch=1 val_loss=0.9$x val_acc=0.1$x"
    echo "epoch=2 val_loss=0.4$x val_acc=0.6$x"
    echo "epoch=3 val_loss=0.5$x val_acc=0.5$x"
    echo "final val_loss=0.$((6 / x)) val_acc=0.$((4 * x))"
  - sh
  - ${args_no_hyphens}
