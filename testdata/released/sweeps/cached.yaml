# Every trial rewrites data/cache. home.sh creates data/samples, and never edits it.
name: cached
program: cached.sh
command: [sh, "${program}", "${args_no_hyphens}"]
data: data
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2, 3, 4]}
run_cap: 2
