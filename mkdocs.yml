# The manual as a site with navigation and search: pip install -r docs/requirements.txt && mkdocs serve
# The pages are plain Markdown, and docs/hooks.py adapts them. The site loads nothing from other hosts.
site_name: swath
site_description: Hyperparameter sweeps on one machine or many
strict: true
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
  - Manual:
      - cluster.md
      - commands.md
      - dashboard.md
      - development.md
      - exchange.md
      - figures.md
      - machine.md
      - performance.md
      - python.md
      - results.md
      - search.md
      - sweep-file.md
      - trainers.md
  - Reference:
      - reference/commands.md
      - reference/sweep-file.md
      - reference/configuration.md
      - reference/environment.md
      - reference/exit-codes.md
      - reference/python.md
      - reference/trainers.md
      - reference/trainer-protocol.md
