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
    timeout-minutes: 140
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - run: sudo apt-get update && sudo apt-get install -y spin
      - run: npm run search -- --minutes 120

  mutants:
    if: github.event.schedule != '17 2 * * *'
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          cache: npm
      - run: npm run mutants -- --simulator --jobs 4

  # Users do not get our lock file.
  newest-dependencies:
    if: github.event.schedule != '47 2 * * 6'
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          # Tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - run: npm update --ignore-scripts
      - run: npm ls
      - run: npm test
      - run: npx vitest run --project real
