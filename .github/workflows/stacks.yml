# Runs the recipes whose libraries and databases take too long to install or build for each commit.
name: stacks

on:
  schedule:
    - cron: "37 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-latest
    # .ci/install-tools needs root and Debian's packages.
    container:
      image: node:26-bookworm
      options: --init --shm-size=1g
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The tests install MySQL, MongoDB and Python's drivers with it, and would be skipped without it.
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
          micromamba-binary-path: /usr/local/bin/micromamba
      - run: mkdir /tmp/tools && .ci/install-tools /tmp/tools && echo /tmp/tools/usr/bin >> "$GITHUB_PATH"
      - run: npm run check:release -- --only stacks-nightly,variants-stacks
      - if: always()
        run: tail -n +1 .release/*/*.log
