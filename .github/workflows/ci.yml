# The checks of each commit. They use fixed seeds; search.yml tries new ones.
name: ci

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    # .ci/install-tools needs root and Debian's packages. Tests of killed processes need an init that reaps orphans.
    container:
      image: node:26-bookworm
      options: --init --shm-size=1g
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      # The check clones the workspace, which belongs to another user.
      - run: git config --global --add safe.directory "*"
      # It gets ruff, mypy and Python's database drivers, whose tests would be skipped without it.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: npm run check:release -- --only verify,ci
      - if: always()
        run: tail -n +1 .release/*/*.log
