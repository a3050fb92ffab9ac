# Has outputs, unlisted metrics and source text. home.sh edits the script and submits this file again under the name "edited".
name: private
program: private.sh
command: [sh, "${program}", "${args_no_hyphens}"]
method: grid
metric: {name: loss, goal: minimize}
parameters:
  x: {values: [1, 2]}
outputs: [out]
resume: true
