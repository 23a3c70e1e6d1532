# Looks for new faults each night, and for gaps in the tests each week. The log says how to repeat a failure.
name: search

on:
  schedule:
    - cron: "17 2 * * *"
    - cron: "47 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  search:
    if: github.event.schedule != '47 2 * * 6'
    runs-on: ubuntu-latest
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: sudo apt-get update && sudo apt-get install -y spin
      - run: npm run check:release -- --only variants-long,variants-real,variants-heavy,search --minutes 120
      - if: always()
        run: tail -n +1 .release/*/*.log

  mutants:
    if: github.event.schedule != '17 2 * * *'
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - run: npm run check:release -- --only mutants
      - if: always()
        run: tail -n +1 .release/*/*.log

  # Users do not get our lock file.
  newest-dependencies:
    if: github.event.schedule != '47 2 * * 6'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm run check:release -- --only newest-dependencies
      - if: always()
        run: tail -n +1 .release/*/*.log
