# The manual as a site with navigation and search: pip install -r docs/requirements.txt && mkdocs serve
# The pages are plain Markdown, and docs/hooks.py adapts them. The site loads nothing from other hosts.
site_name: swath
site_description: Hyperparameter sweeps on one machine or many
strict: true
use_directory_urls: false # keeps relative paths in raw HTML, such as the dashboard's <picture>, valid
hooks: [docs/hooks.py]
exclude_docs: |
  /hooks.py
  /requirements.txt
  __pycache__/
not_in_nav: |
  /examples/
  /repository/
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false # web fonts would come from another host
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
  features: [navigation.sections, navigation.footer, search.highlight, content.code.copy]

extra_css: [site.css]

plugins:
  - search:
      separator: '[\s\-,:;.!?=()\[\]{}"`/$]+' # by default, a word next to punctuation is not found

markdown_extensions:
  - tables
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}} # the same anchors as on GitHub

nav:
  - Home: index.md
  - contents.md
  - Getting started:
      - getting-started/installation.md
      - getting-started/tutorial.md
      - getting-started/concepts.md
  - Tuning:
      - guides/search-space.md
      - guides/python.md
      - guides/early-stopping.md
      - guides/multi-objective.md
      - guides/ablation.md
      - guides/evaluation.md
      - guides/refine.md
      - guides/best-model.md
      - guides/final-model.md
      - guides/config-files.md
      - guides/output-paths.md
      - guides/change-code.md
      - guides/resume.md
      - guides/disk-space.md
  - Scaling:
      - guides/gpus.md
      - guides/vit-and-dcgan.md
      - guides/workers.md
      - guides/ssh.md
      - guides/environments.md
      - guides/containers.md
      - guides/rented-gpus.md
      - guides/slurm.md
      - guides/kubernetes.md
      - guides/ray.md
      - guides/other-schedulers.md
      - guides/multi-node.md
  - Integrations:
      - guides/go.md
      - guides/hugging-face.md
      - guides/hydra-lightning.md
      - guides/migrate-from-wandb.md
      - guides/migrate-from-optuna.md
  - Results:
      - guides/results.md
      - guides/compare-methods.md
      - guides/figures.md
      - guides/dashboard.md
      - guides/export-import.md
      - guides/notifications.md
  - Administration:
      - admin/shared-server.md
      - admin/authentication.md
      - admin/backups.md
      - admin/shared-storage.md
  - How it works:
      - how-it-works/search-methods.md
      - how-it-works/pruning.md
      - how-it-works/metrics.md
      - how-it-works/parameters.md
      - how-it-works/code-and-data.md
      - how-it-works/change-tracking.md
      - how-it-works/private-outputs.md
      - how-it-works/scheduling.md
      - how-it-works/fault-tolerance.md
      - how-it-works/statistics.md
      - how-it-works/editing-and-reuse.md
      - how-it-works/limits.md
      - how-it-works/preloaded-imports.md
      - how-it-works/built-in-trainers.md
  - Help:
      - troubleshooting.md
  - Reference:
      - reference/commands.md
      - reference/scripting.md
      - reference/sweep-file.md
      - reference/expressions.md
      - reference/configuration.md
      - reference/environment.md
      - reference/exit-codes.md
      - reference/warnings.md
      - reference/changes.md
      - reference/api.md
      - reference/python.md
      - reference/trainers.md
      - reference/trainer-protocol.md
  - Project:
      - benchmarks.md
      - findings.md
      - development.md
      - error-rates.md
